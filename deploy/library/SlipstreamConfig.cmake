# Defines Slipstream::engine, from what slipstream.pc says.
include(CMakeFindDependencyMacro)
find_dependency(PkgConfig)

if(NOT TARGET Slipstream::engine)
  set(_slipstream_path "$ENV{PKG_CONFIG_PATH}")
  set(ENV{PKG_CONFIG_PATH} "${CMAKE_CURRENT_LIST_DIR}/../../pkgconfig:${_slipstream_path}")
  pkg_check_modules(Slipstream REQUIRED QUIET IMPORTED_TARGET slipstream)
  set(ENV{PKG_CONFIG_PATH} "${_slipstream_path}")

  add_library(Slipstream::engine INTERFACE IMPORTED)
  target_link_libraries(Slipstream::engine INTERFACE PkgConfig::Slipstream)
  target_compile_features(Slipstream::engine INTERFACE cxx_std_20)
endif()
