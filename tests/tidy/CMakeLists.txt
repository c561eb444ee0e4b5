causalcheck_add_tests(NAME tidy_tests SOURCES tidy_test.cc DEPS causalcheck::checker)
causalcheck_add_python_test(tidy/includes_test.py LABELS release)
causalcheck_add_python_test(tidy/suites_test.py)
causalcheck_add_python_test(tidy/one_mechanism_test.py)
