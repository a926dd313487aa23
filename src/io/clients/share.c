// SPDX-License-Identifier: MIT
// Shares the node's time fairly among the addresses of WebSocket clients (budget.h). Nothing is
// read from an address while it rests.
#include "io/clients/impl.h"

static void resume(uv_timer_t *timer)
{
    struct clients *clients = timer->data;
    for (uint32_t i = 0; i < OWNERS_MAX; i++)
        clients->places.owners[i].paused = false;
    clients_ready_resume(clients);
}

void clients_share_open(struct clients *clients)
{
    uv_timer_init(&clients->config.loop->uv, &clients->resume);
    clients->resume.data = clients;
    clients->handles++;
}

void clients_share_charge(struct clients *clients, struct ws_conn *conn, struct span message)
{
    struct owner *owner = conn->place.owner;
    struct cost cost =
        budget_measure_message(clients->config.loop, owner, clients->charged_ns, message);
    uint64_t rest_ms; // timers count from the start of this turn
    clients->charged_ns = uv_hrtime();
    if (budget_charge(&clients->budget, owner, cost, &rest_ms))
        budget_rest(&clients->resume, resume, rest_ms);
}

void clients_share_close(struct clients *clients)
{
    uv_close((uv_handle_t *)&clients->resume, clients_handle_closed);
}
