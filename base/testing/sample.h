// A test that takes long at full size also runs as a sample: with fewer seeds, states or rounds.
// tools/test.sh runs the sample, and with --all the whole test. slipstream_sh_test in
// bazel/slipstream.bzl makes both targets.
#ifndef SLIPSTREAM_BASE_TESTING_SAMPLE_H_
#define SLIPSTREAM_BASE_TESTING_SAMPLE_H_

#include <cstdlib>

namespace slipstream::base::testing {

// Returns whether this process runs the sample of its tests.
inline bool IsSample() { return std::getenv("SLIPSTREAM_TEST_SAMPLE") != nullptr; }

}  // namespace slipstream::base::testing

#endif  // SLIPSTREAM_BASE_TESTING_SAMPLE_H_
