// A server for the tests of adapters/support/servers: listens on a port of 127.0.0.1, and so does a
// process of its that began a session of its own, as those of PostgreSQL do. Prints "PID PID" when
// both do.
//
//   sample_server PORT PORT [ends | works | mourns]
//
// One that `works` keeps some threads of the second process busy. One that `mourns` has many more
// processes, each of which prints "alone" when the first one dies before it.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

namespace {

void listen_on(const char* port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  const int yes = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(std::atoi(port)));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(socket, 8) != 0) {
    std::perror("sample_server");
    std::exit(1);
  }
}

void mourn() {
  constexpr int kProcesses = 150;
  int held[2];  // its other end is closed when the first process dies, as by PostgreSQL's
                // postmaster
  if (::pipe(held) != 0) std::exit(1);
  for (int i = 0; i < kProcesses; ++i) {
    if (::fork() != 0) continue;
    ::close(held[1]);
    char byte = 0;
    if (::read(held[0], &byte, 1) == 0) static_cast<void>(!::write(1, "alone\n", 6));
    while (true) ::pause();
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) return 2;
  const std::string how = argc > 3 ? argv[3] : "";
  if (how == "ends") {
    std::puts("nothing to do");
    return 3;
  }
  int listening[2];
  if (::pipe(listening) != 0) return 1;
  const pid_t child = ::fork();
  if (child == 0) {
    ::setsid();
    listen_on(argv[2]);
    for (int i = 0; i < 4 && how == "works"; ++i) {
      std::thread([] {
        while (true) std::this_thread::yield();
      }).detach();
    }
    if (::write(listening[1], "!", 1) != 1) return 1;
    while (true) ::pause();
  }
  listen_on(argv[1]);
  if (how == "mourns") mourn();
  char byte = 0;
  if (::read(listening[0], &byte, 1) != 1) return 1;
  std::printf("%d %d uid %d in %s\n", ::getpid(), child, static_cast<int>(::getuid()),
              ::getcwd(nullptr, 0));
  std::fflush(stdout);
  while (true) ::pause();
}
