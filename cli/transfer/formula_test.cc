#include "cli/transfer/formula.h"

#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

TEST(FormulaTest, KnowsWhatASpreadsheetRuns) {
  for (const char* cell : {"=SUM(A1:A9)", "=1", "+A1", "-2+3", "--1", "-inf", "@SUM(A1)", "\t=1",
                           "\r\n =1", "＝1+1", "+49 30 1234"}) {
    EXPECT_TRUE(IsFormula(cell)) << cell;
  }
}

TEST(FormulaTest, TakesNumbersAndTextForNone) {
  for (const char* cell : {"", " ", "-", "=", "-5", "+5", "-0.25", "-.5", "-1e-9", "a=1", "'=1"}) {
    EXPECT_FALSE(IsFormula(cell)) << cell;
  }
}

}  // namespace
}  // namespace slipstream::cli
