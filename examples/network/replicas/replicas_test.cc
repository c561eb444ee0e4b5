// The example of the README, which fails: a write can arrive before its cause.

#include <causalcheck/gtest.h>

struct Write {
  std::string key, value;
  std::pair<int, int> stamp;  // a Lamport time, and the writer
};

struct Replica {
  std::map<std::string, Write> data;
  int time = 0;

  void apply(const Write& write) {
    time = std::max(time, write.stamp.first);
    if (write.stamp > data[write.key].stamp) data[write.key] = write;
  }
  const std::string* get(const std::string& key) const {
    return data.contains(key) ? &data.at(key).value : nullptr;
  }
};

CAUSALCHECK_STORE(Replicas, AreCausal, {.disposable = true}) {
  return causalcheck::nodes<Write>(3, [](causalcheck::Node<Write>& node) {
    auto replica = std::make_shared<Replica>();
    node.on_message([=](int /*from*/, const Write& write) { replica->apply(write); });
    auto put = [=](const std::string& key, const std::string& value) {
      const Write write{key, value, {replica->time + 1, node.id()}};
      replica->apply(write);
      for (const int peer : node.peers()) node.send(peer, write);
    };
    return causalcheck::verbs(replica)
        .put(put)
        .get(&Replica::get)
        .contract("consistency", "causal")
        .contract("links", "fifo")
        .contract("restarts", false);
  });
}
