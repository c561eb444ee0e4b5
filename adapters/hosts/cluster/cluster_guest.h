#pragma once

namespace causalcheck {

/// The program inside the simulator. It reads a GuestRequest from standard input, starts the
/// cluster and makes the run as in real time, and writes a GuestReply to standard output. Then it
/// exits at once, since the simulator takes the nodes with it.
[[noreturn]] void serve_as_cluster_guest();

}  // namespace causalcheck
