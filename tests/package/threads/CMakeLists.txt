# A store in a folder that asks for `threads` without the adapters, as users of 023a68c do.
cmake_minimum_required(VERSION 4.4)
project(threads LANGUAGES CXX)
find_package(CausalCheck REQUIRED COMPONENTS harness threads)
add_executable(store ../../release/threads_store.cc)
target_link_libraries(store PRIVATE causalcheck::folder causalcheck::threads)
