# The judge of replicas that show whole documents. Standard library only, as all of the checker.
causalcheck_add_library(
  NAME document_checker
  SOURCES
    containers.cc containers.h
    edits.cc edits.h
    history.h
    judge.cc judge.h
    names.h
    whole_views.cc whole_views.h
  DEPS causalcheck::checker)
