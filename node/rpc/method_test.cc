#include "node/calls/method.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "google/protobuf/descriptor.h"
#include "gtest/gtest.h"
#include "slipstream/v1/admin.pb.h"
#include "slipstream/v1/kv.pb.h"
#include "slipstream/v1/peer.pb.h"

namespace slipstream::node {
namespace {

TEST(MethodTest, NamesEveryCallOfEveryService) {
  std::vector<std::string> declared;
  for (const google::protobuf::Descriptor* message :
       {v1::GetRequest::descriptor(), v1::StatusRequest::descriptor(),
        v1::ExchangeRootsRequest::descriptor()}) {
    const google::protobuf::ServiceDescriptor& service = *message->file()->service(0);
    for (int i = 0; i < service.method_count(); ++i) {
      declared.push_back(absl::StrCat(service.name(), "/", service.method(i)->name()));
    }
  }
  std::vector<std::string> named;
  for (const MethodTraits& method : kMethods) {
    named.push_back(absl::StrCat(method.service, "/", method.name));
  }
  EXPECT_THAT(named, testing::UnorderedElementsAreArray(declared));
}

}  // namespace
}  // namespace slipstream::node
