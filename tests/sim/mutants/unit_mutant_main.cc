// The program of every unit_mutant_test. Exits with 0 if one of the tests that it runs fails.
#include <iostream>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  // Bazel would read the failure that is wanted from that report.
  testing::TestEventListeners& listeners = testing::UnitTest::GetInstance()->listeners();
  delete listeners.Release(listeners.default_xml_generator());
  if (RUN_ALL_TESTS() != 0 && testing::UnitTest::GetInstance()->failed_test_count() > 0) return 0;
  std::cout << "no test finds the fault\n";
  return 1;
}
