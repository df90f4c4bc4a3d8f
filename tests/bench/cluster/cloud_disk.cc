#include "tests/bench/cluster/cloud_disk.h"

#include <filesystem>
#include <fstream>

namespace slipstream::bench {

// Redis changes its working directory, so the paths are absolute.
CloudDisk::CloudDisk(const BenchOptions& options)
    : library_(std::filesystem::absolute(options.cloud_disk)),
      directory_(options.directory),
      switch_path_(std::filesystem::absolute(directory_.path()) / "on") {}

std::vector<std::string> CloudDisk::Environment() const {
  return {"LD_PRELOAD=" + library_, "CLOUD_DISK_SWITCH=" + switch_path_,
          "ASAN_OPTIONS=verify_asan_link_order=0"};
}

absl::Status CloudDisk::SwitchOn() {
  if (!std::filesystem::exists(library_)) return absl::NotFoundError("there is no " + library_);
  if (!std::ofstream(switch_path_)) return absl::UnavailableError("cannot write " + switch_path_);
  return absl::OkStatus();
}

}  // namespace slipstream::bench
