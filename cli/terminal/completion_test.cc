#include "cli/terminal/completion.h"

#include <string>
#include <vector>

#include "CLI/CLI.hpp"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

class CompletionTest : public ::testing::Test {
 protected:
  CompletionTest() {
    program_.set_help_flag();
    program_.add_option("-o,--output", text_, "table, json or raw\n(default table)");
    CLI::App* const copy = program_.add_subcommand("copy", "Copy a file")->alias("cp");
    copy->add_option("WAY", text_, "in or out");
    copy->add_option("FILE", text_, "What to copy");
    copy->add_option("--key", text_, "The key, there or not");
    copy->add_flag("--yes")->description("Do not ask");
  }

  std::string After(const std::vector<std::string>& words) { return Completions(program_, words); }

  std::string text_;
  CLI::App program_;
};

TEST_F(CompletionTest, OffersCommandsUntilOneIsNamed) {
  EXPECT_EQ(After({}), "copy\tCopy a file\n");
  EXPECT_EQ(After({"help", "c"}), "copy\tCopy a file\n");
  EXPECT_EQ(After({"-o", "copy", ""}), "copy\tCopy a file\n");
}

TEST_F(CompletionTest, OffersTheFlagsOfProgramAndCommand) {
  EXPECT_EQ(After({"-"}), "--output\ttable, json or raw\n");
  EXPECT_EQ(After({"cp", "--"}),
            "--output\ttable, json or raw\n--key\tThe key, there or not\n--yes\tDo not ask\n");
}

TEST_F(CompletionTest, OffersTheValuesThatTheHelpLists) {
  EXPECT_EQ(After({"copy", "-o", ""}), "table\njson\nraw\n");
  EXPECT_EQ(After({"--output=j"}), "table\njson\nraw\n");
  EXPECT_EQ(After({"copy", "--key", ""}), "");
  EXPECT_EQ(After({"copy", "--unknown="}), "");
}

TEST_F(CompletionTest, CountsArgumentsBetweenFlags) {
  EXPECT_EQ(After({"copy", "--key", "k", "--output=raw", ""}), "in\nout\n");
  EXPECT_EQ(After({"copy", "--yes", "in", ""}), ":files\n");
  EXPECT_EQ(After({"copy", "in", "-", ""}), "");
}

TEST_F(CompletionTest, OffersActionsAndThenTheirOwnArguments) {
  CLI::App* const load = program_.add_subcommand("disk")->add_subcommand("load", "Load it");
  load->add_option("PATH", text_, "From where");
  load->add_flag("--fast")->description("Hurry");
  EXPECT_EQ(After({"disk", ""}), "load\tLoad it\n");
  EXPECT_EQ(After({"disk", "load", ""}), ":files\n");
  EXPECT_EQ(After({"disk", "load", "--"}), "--output\ttable, json or raw\n--fast\tHurry\n");
}

TEST_F(CompletionTest, KnowsNoFlagsBehindTwoDashes) {
  EXPECT_EQ(After({"copy", "--", "--key", "-"}), ":files\n");
}

}  // namespace
}  // namespace slipstream::cli
