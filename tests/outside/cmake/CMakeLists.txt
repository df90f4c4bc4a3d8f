cmake_minimum_required(VERSION 4.4)
project(first_store CXX)

find_package(Slipstream 0.1 REQUIRED)
add_executable(first_store first_store.cc)
target_link_libraries(first_store PRIVATE Slipstream::engine)
