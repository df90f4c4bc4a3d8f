#include "node/tls/host_name.h"

#include <gtest/gtest.h>

#include <string>

namespace slipstream::node {
namespace {

TEST(HostNameTest, AnAddressIsTheSameHoweverItIsWritten) {
  for (const char* host : {"fe80::a", "[fe80::a]", "FE80:0:0:0:0:0:0:000A", "[fe80::a%eth0]"}) {
    EXPECT_TRUE(StandsFor("fe80::a", host)) << host;
  }
  EXPECT_FALSE(StandsFor("fe80::a", "fe80::b"));
}

TEST(HostNameTest, ANameIsTheSameInCapitalsAndWithAFinalDot) {
  EXPECT_TRUE(StandsFor("n1.example", "N1.Example."));
  EXPECT_TRUE(StandsFor("N1.example.", "n1.example"));
  for (const char* host : {"n1", "n1.example.com", ".example", ""}) {
    EXPECT_FALSE(StandsFor("n1.example", host)) << host;
  }
}

TEST(HostNameTest, AStarStandsForOneLabelOfAName) {
  EXPECT_TRUE(StandsFor("*.db.example", "n1.db.example"));
  EXPECT_TRUE(StandsFor("*.peers", "node-0.peers"));
  for (const char* host : {"db.example", ".db.example", "a.n1.db.example", "n1db.example"}) {
    EXPECT_FALSE(StandsFor("*.db.example", host)) << host;
  }
  EXPECT_FALSE(StandsFor("*.0.0.1", "10.0.0.1"));
  EXPECT_FALSE(StandsFor("n*.example", "n1.example"));
  EXPECT_FALSE(StandsFor("*", "n1"));
}

TEST(HostNameTest, NothingHidesBehindAZeroByte) {
  EXPECT_FALSE(StandsFor(std::string("::1") + '\0' + ".example", "::1"));
}

TEST(HostNameTest, ANameHasLabelsAndAtMostALeadingStar) {
  for (const char* host : {"n1", "n_1.db-2.example", "*.example"}) {
    EXPECT_TRUE(IsHostName(host)) << host;
  }
  for (const char* host : {"", "*", "*.", "a.*.example", "n*.example", "a..b", "n1:7400"}) {
    EXPECT_FALSE(IsHostName(host)) << host;
  }
  EXPECT_TRUE(IsHostName(std::string(253, 'a')));
  EXPECT_FALSE(IsHostName(std::string(254, 'a')));
}

}  // namespace
}  // namespace slipstream::node
