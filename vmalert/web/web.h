// SPDX-License-Identifier: Apache-2.0
// web.h: vmalert's HTTP servers, one for each -httpListenAddr, with the same pages.
#pragma once
#include "vmalert/wiring/vmalert.h"

bool vmalert_servers_start(struct vmalert *v, struct err *err);
// After -http.shutdownDelay; calls back when the last one is gone.
void vmalert_servers_stop(struct vmalert *v, void (*on_stopped)(void *owner));
void vmalert_servers_free(struct vmalert *v);

void vmalert_serve(void *owner, struct http_exchange *x); // http_server_options.handle
