// SPDX-License-Identifier: MIT
// Nodes that cannot store edits, and where their clients go.
#include <criterion/criterion.h>

#include "node/limits.h"
#include "rig.h"

TestSuite(disks, .fini = rig_finish_all);

Test(disks, clients_are_moved_off_a_full_disk_once_a_minute_if_another_node_has_space)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    const struct wire_message ping = {.type = WIRE_PING};
    rig_mesh(3000);
    rig_greet(a, 0, 0);
    sim_store_set_full(a->store, true);
    rig_put(a, document, "text");
    cr_assert_eq(a->response.status, 507);
    rig_mesh(200);
    cr_expect_not_null(rig_find(a, 0, WIRE_MOVE));
    rig_greet(a, 1, 0);
    rig_mesh(200);
    cr_expect_null(rig_find(a, 0, WIRE_MOVE));
    rig_mesh(1000);
    cr_expect_not_null(rig_find(a, 1, WIRE_MOVE), "who comes later is told as well");
    for (int i = 0; i < 2; i++) {
        rig_send(a, 0, &ping);
        rig_mesh(29000);
        cr_expect_eq(rig_find(a, 0, WIRE_MOVE) != NULL, false, "round %d", i);
    }
    rig_mesh(3000);
    cr_expect_not_null(rig_find(a, 0, WIRE_MOVE));

    sim_store_set_full(b->store, true);
    rig_put(b, document, "text");
    rig_greet(b, 0, 0);
    rig_mesh(3000);
    cr_expect_null(rig_find(b, 0, WIRE_MOVE), "there is no better place");
    cr_expect_eq(node_unready(b->node), NODE_UNREADY_SPACE, "it stays");
}

Test(disks, a_node_with_a_failed_disk_exits_once_its_clients_can_go_elsewhere)
{
    struct rig *a = rig_start("a", NULL, NULL);
    sim_store_fail_next(a->store, WEFT_STORAGE);
    rig_put(a, document, "text");
    rig_wait(a, 1000);
    cr_expect_eq(node_unready(a->node), NODE_UNREADY_STORAGE, "alone it stays, to be read");

    rig_restart(a);
    rig_start("b", NULL, "a");
    rig_mesh(3000);
    rig_greet(a, 0, 0);
    sim_store_fail_next(a->store, WEFT_STORAGE);
    rig_put(a, document, "text");
    rig_mesh(200);
    cr_expect_not_null(rig_find(a, 0, WIRE_MOVE));
    cr_expect_eq(node_unready(a->node), NODE_UNREADY_STORAGE | NODE_UNREADY_DRAINING);
    cr_expect(node_drained(a->node));
}
