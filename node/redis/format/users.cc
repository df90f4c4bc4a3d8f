#include "node/redis/format/users.h"

#include <openssl/crypto.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::string_view kUsersHeader = "slipstream-users 1";
constexpr absl::string_view kScriptsWord = "scripts";
// Users are spelt as the URIs of certificates are, without this beginning.
constexpr absl::string_view kUserUriStart = "slipstream://users/";

absl::StatusOr<User> ParseUser(absl::string_view line) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  User user{.may_script = words.size() == 3 && words[1] == kScriptsWord};
  if (words.size() != (user.may_script ? 3 : 2) ||
      !base::FromHex(words.back(), user.password_digest)) {
    return absl::InvalidArgumentError(
        "it must be ROLE/NAME, perhaps \"scripts\", and 64 hexadecimal digits");
  }
  SLIP_ASSIGN_OR_RETURN(user.identity, ParseIdentity(absl::StrCat(kUserUriStart, words[0])));
  user.identity.cluster.clear();
  return user;
}

}  // namespace

absl::StatusOr<Users> ParseUsers(absl::string_view text) {
  absl::ConsumePrefix(&text, "\xef\xbb\xbf");
  Users users;
  bool has_header = false;
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line[0] == '#') continue;
    if (!has_header && line != kUsersHeader) break;
    if (!std::exchange(has_header, true)) continue;
    absl::StatusOr<User> user = ParseUser(line);
    if (!user.ok())
      return absl::InvalidArgumentError(
          absl::StrCat("line ", number, ": ", user.status().message()));
    users.push_back(*std::move(user));
  }
  if (has_header) return users;
  return absl::InvalidArgumentError(
      absl::StrCat("it must begin with the line \"", kUsersHeader,
                   "\", in UTF-8; slipctl user add makes such a file"));
}

std::string FormatUsers(const Users& users) {
  std::string text = absl::StrCat(kUsersHeader, "\n");
  for (User user : users) {
    user.identity.cluster = "users";
    absl::StrAppend(&text, absl::StripPrefix(ToUri(user.identity), kUserUriStart), " ");
    if (user.may_script) absl::StrAppend(&text, kScriptsWord, " ");
    absl::StrAppend(&text, base::ToHex(user.password_digest), "\n");
  }
  return text;
}

absl::StatusOr<Users> ReadUsers(const std::string& path) {
  std::error_code error;
  const uintmax_t bytes = std::filesystem::file_size(path, error);
  if (error) return absl::ErrnoToStatus(error.value(), path);
  if (bytes > kUsersFileBytesMax)
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": it has over ", kUsersFileBytesMax, " bytes"));
  std::ifstream file(path, std::ios::binary);
  if (!file.is_open()) return absl::ErrnoToStatus(errno, path);
  std::string text(bytes, '\0');
  if (!file.read(text.data(), bytes) || file.peek() != EOF)
    return absl::UnavailableError(absl::StrCat(path, ": it cannot be read whole"));
  absl::StatusOr<Users> users = ParseUsers(text);
  if (users.ok()) return users;
  return absl::InvalidArgumentError(absl::StrCat(path, ": ", users.status().message()));
}

const User* FindUser(const Users& users, const base::Digest& password_digest) {
  const auto& wanted = password_digest.bytes;
  for (const User& user : users) {
    if (CRYPTO_memcmp(user.password_digest.bytes.data(), wanted.data(), wanted.size()) == 0)
      return &user;
  }
  return nullptr;
}

}  // namespace slipstream::node::redis
