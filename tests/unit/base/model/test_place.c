// SPDX-License-Identifier: Apache-2.0
#include "base/model/place.h"
#include "tests/support/check.h"

#define STATE_METRICS "job=kube-state-metrics instance=10.0.0.9:8080 pod=a-kube-state-metrics-x "

// Alerts are separated by semicolons, and their labels by spaces.
static void check_places(const char *alerts, const char *description, const char *want)
{
    struct label labels[32], *next = labels, text = {S("description"), str_c(description)};
    struct place places[4];
    size_t count = 0;
    for (str alert, pair, rest = str_c(alerts); rest.n;) {
        struct label *first = next;
        for (str_cut(rest, ';', &alert, &rest); alert.n; next++) {
            str_cut(str_trim(alert), ' ', &pair, &alert);
            str_cut(pair, '=', &next->name, &next->value);
        }
        places[count++] = place_of((struct label_view){first, (size_t)(next - first)},
                                   (struct label_view){&text, 1});
    }
    places_distinguish(places, count);
    defer(buf_done) struct buf got = {0};
    for (size_t i = 0; i < count; i++) {
        buf_put(&got, i ? S("; ") : S(""));
        for (size_t k = 0; k < places[i].count; k++) {
            buf_put(&got, k ? S(" ") : S(""));
            buf_put_place_label(&got, &places[i], places[i].chosen[k]);
        }
    }
    check_str(buf_str(&got), str_c(want));
}

static void a_mention_is_a_whole_word(UNUSED void **state)
{
    check_places("a=one b=two c=six", "(two)/one. sixty", "two one");
    check_places("a=one", "one-1 x_one one.org x.one", "");
    check_places("a=one b=two", "map[c:[d] a:one] https://e/one two", "two");
    check_places("a=https://e/one", "https://e/one is down", "https://e/one");
    check_places("severity=high alertname=Load", "Load is high", "");
    check_places("a=503 b=eu c=0.99 d=true", "503 eu 0.99 true", "a=503 b=eu c=0.99 d=true");
    check_places("a=one b=two c=six d=ten pod=cart", "one two six ten cart", "cart one two six");
    check_places("container=cart deployment=cart pod=cart-1", "cart", "cart");
}

static void usual_names_fill_up_to_three_beside_the_cluster(UNUSED void **state)
{
    check_places("instance=db-1 job=node mountpoint=/var team=ops", "", "db-1 /var");
    check_places("namespace=shop node=w-1 persistentvolumeclaim=data", "", "shop data");
    check_places("instance=10.0.0.1:80 namespace=shop pod=cart", "10.0.0.1:80",
                 "shop cart 10.0.0.1:80");
    check_places("a=one b=two cluster=prod namespace=shop pod=cart", "one two",
                 "prod cart one two");
    check_places("a=one b=two c=six instance=db-7", "one two six", "db-7 one two six");
}

static void an_exporter_is_no_place(UNUSED void **state)
{
    check_places(STATE_METRICS "namespace=shop job_name=dump",
                 "10.0.0.9:8080 a-kube-state-metrics-x", "shop dump");
    check_places(STATE_METRICS "namespace=mon node=w-1", "", "w-1");
    check_places(STATE_METRICS "namespace=mon exported_namespace=shop exported_pod=cart", "",
                 "shop cart");
    check_places("job=node-exporter pod=node-exporter-x namespace=mon instance=w-1 endpoint=web",
                 "web", "w-1");
    check_places("job=pg-exporter pod=pg-exporter-x namespace=shop instance=db-1", "", "shop db-1");
    check_places(STATE_METRICS "namespace=shop endpoint=checkout", "checkout", "shop checkout");
    check_places("namespace=shop endpoint=GetCart", "GetCart fails", "shop GetCart");
}

static void no_two_alerts_look_the_same(UNUSED void **state)
{
    check_places("pod=one uid=aaa; pod=two uid=bbb", "", "one; two");
    check_places("alertname=A z=one; alertname=B z=two", "", "; ");
    check_places("namespace=shop uid=aaa z=one; namespace=shop uid=bbb z=two; "
                 "namespace=shop uid=ccc z=two",
                 "", "shop one; shop two uid=bbb; shop two uid=ccc");
    check_places("pod=one severity=info; pod=one", "", "one severity=info; one");
    check_places("host=one; node=one", "", "host=one; one");
    check_places("pod=one z=1; pod=one z=1", "", "one; one");
}

static void a_usual_name_may_have_another_spelling(UNUSED void **state)
{
    check_places("cluster_id=eu-1 env=prod pod=cart", "", "eu-1 cart");
    check_places("cluster_id=c-4711 cluster_name=europe pod=cart", "", "europe cart");
    check_places("cluster=europe cluster_id=c-4711 pod=cart", "", "europe cart");
    check_places("k8s.namespace.name=shop k8s.pod.name=cart", "", "shop cart");
    check_places("clusterName=europe kubernetes_namespace=shop nodeName=w-1", "",
                 "europe shop w-1");
    check_places("job_name=backup namespace=shop request_id=r-17", "", "shop backup");
}

int test_place(void);
int test_place(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mention_is_a_whole_word),
        cmocka_unit_test(usual_names_fill_up_to_three_beside_the_cluster),
        cmocka_unit_test(an_exporter_is_no_place),
        cmocka_unit_test(a_usual_name_may_have_another_spelling),
        cmocka_unit_test(no_two_alerts_look_the_same),
    };
    return run_group("place", tests);
}
