# Not an adapter: plays a scenario on the protocol that it names.
causalcheck_add_library(
  NAME scenarios
  SOURCES
    play.cc play.h
    site_player.cc
    vsync_player.cc
  DEPS causalcheck::adapter_broadcast
  PRIVATE_DEPS causalcheck::adapter_bolt_on causalcheck::adapter_cops causalcheck::adapter_vsync causalcheck::sites
               fmt::fmt)
