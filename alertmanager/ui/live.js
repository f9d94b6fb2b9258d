// SPDX-License-Identifier: Apache-2.0
// What the page knows of its server: whether it is there, and values that follow it.
import { redraw } from "./dom.js";
import { RETRY_MS, watch, WORKER_URL } from "./watch.js";
import { MINUTE } from "./words.js";

/** @import { Update, Pulse } from "./watch.js" */

const LOOK_MS = 200;
const REST_FACTOR = 4; // after loading, a page leaves the server alone for so many times as long
const POLL_MS = 5000;
const HIDDEN_REST_MS = 30000;
const AIM_MS = 1000, AIM_MS_MAX = 5000; // nothing moves under a pointer that is on its way
const RENEW_AFTER_MS = 10 * MINUTE; // peers of two versions behind one address must not make it spin

export const server = {
    /** @type {Update["failure"]} */ failure: undefined,
    /** @type {Pulse | undefined} */ pulse: undefined,
    /** @type {string | undefined} */ user: undefined, // authenticated; undefined before the first response
    /** @type {Pulse["access"]} */ access: undefined,
    reason: "", // of the failure, as the server gave it
    loadedAt: 0, // of what is shown, by the browser's clock
    isPaused: false,
};

/** A value that is fetched from the server, one request at a time. The last response stays until there is
 * a newer one.
 * @template T */
export class Remote {
    /** @type {T | undefined} */ value;
    problem = ""; // why the last request was rejected
    /** @type {Promise<void> | undefined} */ #running;
    #isWanted = false;

    /** @param {() => Promise<T>} fetchValue @param {() => void} [show] */
    constructor(fetchValue, show = redraw) {
        this.fetchValue = fetchValue;
        this.show = show;
    }

    get isLoading() {
        return this.#running !== undefined;
    }

    /** The value, unless the last request was rejected. After an invalid filter, `value` is that of the former filter. */
    get accepted() {
        return this.problem ? undefined : this.value;
    }

    load() {
        this.#isWanted = true;
        return this.#running ??= this.#run().finally(() => { this.#running = undefined; });
    }

    async #run() {
        while (this.#isWanted) {
            this.#isWanted = false;
            try {
                this.value = await this.fetchValue();
                this.problem = "";
            } catch (problem) {
                this.problem = ["unreachable", "login", "forbidden"].includes(problem.kind) ? "" : problem.message;
            }
            this.show();
        }
    }
}

/** @param {(update: Update) => void} onUpdate */
function listen(onUpdate) {
    let heardAt = 0, isShared = true;
    const alone = () => {
        isShared = false;
        watch(onUpdate);
    };
    const connect = () => {
        try {
            new SharedWorker(WORKER_URL, { type: "module" }).onerror = alone;
        } catch {
            alone();
        }
    };
    new BroadcastChannel(WORKER_URL).onmessage = (event) => {
        heardAt = Date.now();
        onUpdate(event.data);
    };
    connect();
    window.setInterval(() => isShared && Date.now() - heardAt > MINUTE && connect(), MINUTE); // browsers end workers
}

/** A page on a wall outlives its server's version. @param {Pulse} first @param {Pulse} pulse */
function renew(first, pulse) {
    if (pulse.edition !== first.edition && performance.now() > RENEW_AFTER_MS && !document.querySelector("form, dialog")) {
        window.location.reload();
    }
}

/** Loads the page again whenever something has changed.
 * @param {() => { load: () => unknown, everyMs?: number, poll?: () => void }} current For what changes unannounced, a page is
 * loaded `everyMs`, or it polls just that part. */
export async function follow(current) {
    let dueSince = 0, aimedAt = 0, endedAt = Date.now(), restMs = 0, hadFailed = false;
    /** @type {Pulse | undefined} */
    let first;
    listen(({ pulse, failure, reason }) => {
        if (pulse) {
            renew(first ??= pulse, server.pulse = pulse);
            server.user = pulse.user;
            server.access = pulse.access;
            dueSince ||= Date.now();
        }
        if (failure || hadFailed) {
            server.failure = failure;
            server.reason = reason ?? "";
        }
        hadFailed = Boolean(failure);
        redraw();
    });
    window.setInterval(() => document.hidden || server.isPaused || server.failure || current().poll?.(), POLL_MS);
    document.addEventListener("pointermove", (event) => {
        aimedAt = /** @type {Element} */ (event.target).closest?.(".long") ? Date.now() : 0;
    });
    for (;;) {
        await new Promise((resolve) => window.setTimeout(resolve, LOOK_MS));
        const now = Date.now(), rested = Math.abs(now - endedAt); // clocks are set back, too
        const isDue = dueSince || rested > (server.failure && !hadFailed ? RETRY_MS : current().everyMs ?? Infinity);
        const isAiming = Math.abs(now - aimedAt) < AIM_MS && now - dueSince < AIM_MS_MAX;
        if (isDue && !isAiming && !server.isPaused && rested >= (document.hidden ? HIDDEN_REST_MS : restMs)) {
            dueSince = 0;
            await Promise.allSettled([current().load()]);
            endedAt = Date.now();
            restMs = Math.min((endedAt - now) * REST_FACTOR, HIDDEN_REST_MS);
        }
    }
}
