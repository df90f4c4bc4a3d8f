#include "node/redis/format/users.h"

#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"

namespace slipstream::node::redis {
namespace {

std::string OneUserFile() {
  return "slipstream-users 1\nwriter/web?write=a%2Fb%2F scripts " +
         base::ToHex(base::Sha256("secret")) + "\n";
}

TEST(UsersTest, ReadsAFileAsAnEditorSavesIt) {
  const Users users = ParseUsers("\xef\xbb\xbf# ours\r\n" +
                                 absl::StrReplaceAll(OneUserFile(), {{"\n", " \r\n\r\n"}}))
                          .value();
  EXPECT_EQ(FormatUsers(users), OneUserFile());
  EXPECT_EQ(FindUser(users, base::Sha256("secret")), &users[0]);
  EXPECT_EQ(FindUser(users, base::Sha256("other")), nullptr);
}

TEST(UsersTest, AFileThatIsCutShortGrantsNothing) {
  for (size_t size = 0; size + 1 < OneUserFile().size(); ++size)
    EXPECT_TRUE(ParseUsers(OneUserFile().substr(0, size)).value_or(Users()).empty()) << size;
}

}  // namespace
}  // namespace slipstream::node::redis
