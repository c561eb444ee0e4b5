#include "harness/cli/program.h"

int main(int argc, char** argv) { return causalcheck::cli::run_program(argc, argv); }
