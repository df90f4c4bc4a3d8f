#include "node/files/quarantine_file.h"

#include <cstddef>
#include <string>

#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

const storage::QuarantinedKey kNamed{base::KeyIdOf("k"), {1, base::ActorId{2}}, "k", 3};

TEST(QuarantineFileTest, AKeyIsItsIdItsVersionItsEndAndItsName) {
  const std::string bytes =
      std::string(kNamed.key_id.view()) +
      std::string("\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\1\0\0\0k", 29);
  EXPECT_EQ(PackQuarantined({kNamed}), bytes);
  EXPECT_TRUE(UnpackQuarantined(bytes).value() == QuarantinedKeys{kNamed});
  for (size_t size = 1; size < bytes.size(); ++size)
    EXPECT_FALSE(UnpackQuarantined(bytes.substr(0, size)).ok()) << size;
}

TEST(QuarantineFileTest, RefusesAWrongNameAndTooManyKeys) {
  EXPECT_FALSE(UnpackQuarantined(PackQuarantined({{kNamed.key_id, kNamed.version, "other"}})).ok());
  EXPECT_OK(UnpackQuarantined(PackQuarantined(QuarantinedKeys(kQuarantinedMax, kNamed))));
  EXPECT_FALSE(
      UnpackQuarantined(PackQuarantined(QuarantinedKeys(kQuarantinedMax + 1, kNamed))).ok());
}

}  // namespace
}  // namespace slipstream::node
