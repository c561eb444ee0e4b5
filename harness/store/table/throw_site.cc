// The type_info of ThrowSite. libstdc++ asks the type_info of each handler whether it takes an
// exception, while the stack of the throw is still there. The compiler declares the same symbol
// wherever the type is caught, so this file is never part of a unity build.
#include <typeinfo>

#include "harness/store/table/call_stack.h"

#ifdef __GLIBCXX__
namespace causalcheck {

class ThrowSiteInfo final : public std::type_info {
 public:
  ThrowSiteInfo() noexcept : std::type_info("N11causalcheck9ThrowSiteE") {}
  bool __do_catch(const std::type_info*, void**, unsigned) const override {
    stack_of_last_throw().capture();
    return false;
  }
};

[[gnu::init_priority(101)]] ThrowSiteInfo throw_site_info __asm__("_ZTIN11causalcheck9ThrowSiteE");

}  // namespace causalcheck
#endif
