#include "cli/folder/exclusion.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

TEST(ExclusionTest, ReadsPatternsAsGitDoes) {
  const struct {
    const char* pattern;
    std::vector<std::string> named;
    std::vector<std::string> spared;
  } cases[] = {
      {"*.swp", {".a.swp", "d/e/a.swp", "a.swp/"}, {"a.swp.txt"}},
      {"/.env", {".env"}, {"d/.env"}},
      {"./.env", {".env"}, {"d/.env"}},
      {"/secrets/", {"secrets/"}, {"secrets", "d/secrets/"}},
      {"*.egg-info/", {"x.egg-info/", "d/x.egg-info/"}, {"x.egg-info"}},
      {"tls/*.key", {"tls/a.key"}, {"tls/old/a.key", "d/tls/a.key"}},
      {"**/*.key", {"a.key", "d/e/a.key"}, {"d/a.crt"}},
      {"d/**/key", {"d/key", "d/e/f/key"}, {"key", "d/e/"}},
      {"*.key \r", {"a.key"}, {"a.key "}},
      {"a\\  ", {"a "}, {"a"}},
      {"/", {}, {"a", "d/"}},
      {"d/**", {"d/a", "d/e/"}, {"d", "e/a"}},
  };
  for (const auto& [pattern, named, spared] : cases) {
    for (const std::string& path : named)
      EXPECT_TRUE(Exclusion(pattern).Matches(path)) << pattern << " " << path;
    for (const std::string& path : spared)
      EXPECT_FALSE(Exclusion(pattern).Matches(path)) << pattern << " " << path;
  }
}

}  // namespace
}  // namespace slipstream::cli
