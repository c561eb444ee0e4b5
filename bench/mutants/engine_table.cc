// The example engine as a table, with the calls and options of engine_rapidcheck.cc.
#include <memory>

#include "adapters/folder/folder_store.h"
#include "examples/engine/engine.h"

namespace causalcheck {
namespace {

ApiTable engine_table(ApiEnvironment& environment) {
  using Arguments = ApiTable::Arguments;
  const example::Engine::Options options{environment.draw_number("segment_bytes", {256U, 4096U})};
  const auto engine = std::make_shared<example::Engine>(environment.folder(), options);
  ApiTable table{.is_thread_safe = true};
  table.verbs["put"] = [engine](const Arguments& a) {
    engine->put(a[0].text(), a[1].text());
    return Datum();
  };
  table.verbs["delete"] = [engine](const Arguments& a) {
    engine->erase(a[0].text());
    return Datum();
  };
  table.verbs["get"] = [engine](const Arguments& a) {
    const auto value = engine->get(a[0].text());
    return value ? Datum(*value) : Datum();
  };
  return table;
}

}  // namespace
}  // namespace causalcheck

int main() { causalcheck::serve_folder_api(&causalcheck::engine_table); }
