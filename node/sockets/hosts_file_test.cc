#include "node/sockets/hosts_file.h"

#include <sstream>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<std::string> FindHost(const std::string& text, absl::string_view name) {
  std::istringstream file(text);
  return FindInHostsFile(file, name);
}

TEST(HostsFileTest, FindsNamesAndAliasesInAnyCaseAndEachAddressOnce) {
  const std::string text = "10.0.0.2\tn1.example N1\r\n\n  fd00::1 n1\n10.0.0.3 n11\n10.0.0.2 n1";
  EXPECT_THAT(FindHost(text, "n1"), ElementsAre("10.0.0.2", "fd00::1"));
  EXPECT_THAT(FindHost(text, "n1.example"), ElementsAre("10.0.0.2"));
  EXPECT_THAT(FindHost(text, "10.0.0.3"), IsEmpty());
}

TEST(HostsFileTest, SkipsCommentsAndLinesWithoutAnAddress) {
  EXPECT_THAT(FindHost("# 10.0.0.1 n1\n10.0.0.2 n2 # n1\n10.0.0 n1\nn1\n", "n1"), IsEmpty());
}

}  // namespace
}  // namespace slipstream::node
