# The program from outside, and what it prints.
causalcheck_add_tests(NAME cli_tests
  SOURCES
    campaign_text_test.cc
    canary_test.cc
    cli_test.cc
    clocks_cli_test.cc
    flake_test.cc
    foreign_cli_test.cc
    help_test.cc
    interrupt_test.cc
    junit_test.cc
    limits_test.cc
    named_guarantees_test.cc
    program_test.h
    proxy_cli_test.cc
    replay_text_test.cc
    saved_files_test.cc
  DEPS causalcheck::print
  PROGRAMS causalcheck)
causalcheck_add_python_test(cli/again_lines_test.py)
causalcheck_add_python_test(cli/campaign_pages_test.py)
