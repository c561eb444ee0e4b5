#pragma once

#include "checker/model/contract.h"
#include "checker/model/table_offer.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Gives the calls that follow each `restart-client` in the script of `plan` to a new client, which
/// has no connection and no session token yet. It removes the restarts that the script cannot have.
void restart_clients(const model::Contract& contract, Plan& plan);

/// Lets clients reconnect between their calls, if the contract of a table with `connect` says
/// `restarts: true`. The script of `plan` has to be finished.
void draw_reconnects(const TableOffer& offer, Plan& plan);

/// Draws Plan::keeps_connections for the finished script of `plan`.
void draw_kept_connections(const TableOffer& offer, Plan& plan);

}  // namespace causalcheck
