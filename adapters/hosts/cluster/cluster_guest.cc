#include "adapters/hosts/cluster/cluster_guest.h"

#include <unistd.h>

#include <cstdlib>

#include "adapters/hosts/cluster/guest_messages.h"
#include "harness/campaign/artifacts.h"
#include "harness/support/files/files.h"
#include "harness/support/secrets.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {
namespace {

[[noreturn]] void exit_with(const GuestReply& reply) {
  std::_Exit(write_all(STDOUT_FILENO, to_bytes(reply)) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

GuestReply find_facts(ClusterBackend& cluster) {
  const Result<void> started = cluster.start();
  if (!cluster.is_disposable()) cluster.stop();  // the exit would kill it
  return started ? GuestReply{.facts = cluster.facts()} : GuestReply{.error = started.error().text};
}

std::vector<GuestReply::Log> logs_of(const ClusterBackend& cluster) {
  std::vector<GuestReply::Log> logs;
  for (const ServerLog& log : cluster.server_logs()) {
    const Attempt<std::string> text = text_of_server_log(log);
    logs.push_back(
        {log.name, log.start_command, text ? *text : text.error().text, log.is_of_adapter});
  }
  return logs;
}

[[noreturn]] void run_and_exit(ClusterBackend& cluster, const GuestRequest& request) {
  const Attempt<LoadedPlan> loaded = parse_plan(request.plan);
  if (!loaded) exit_with({.error = "the plan cannot be saved: " + loaded.error().text});
  const Plan& plan = loaded->plan;
  Runner runner(cluster, {.settings = request.settings,
                          .grounding = request.grounding,
                          .instance = request.instance,
                          .times = request.times,
                          .limits = request.limits,
                          .asked = request.asked});
  GuestReply reply{.run = {runner.run(plan)}};
  RemoteRun& run = reply.run;
  run.history = runner.history();
  run.consumed = runner.consumed();
  if (plan.script.empty() && !run.result.failure)
    run.script_plan = plan_to_json(runner.script_plan(plan));
  run.network_log = runner.network_log();
  if (const FaultTimeline* const timeline = runner.fault_timeline()) run.timeline = *timeline;
  reply.logs = logs_of(cluster);
  if (!cluster.is_disposable()) cluster.stop();
  reply.secrets = known_secrets();
  exit_with(reply);
}

}  // namespace

void serve_as_cluster_guest() {
  const Attempt<std::string> input = read_file("-");
  const std::optional<GuestRequest> request = input ? guest_request_in(*input) : std::nullopt;
  if (!request) exit_with({.error = "the request is cut off"});
  Attempt<ClusterFile> file = read_cluster_file(request->path);
  if (!file) exit_with({.error = file.error().text});
  file->simulate = true;
  file->temporary_folder = request->temporary_folder;
  ClusterBackend cluster(*std::move(file), request->facts.value_or(ClusterFacts{}));
  if (!request->facts) exit_with(find_facts(cluster));
  run_and_exit(cluster, *request);
}

}  // namespace causalcheck
