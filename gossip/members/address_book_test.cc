#include "gossip/members/address_book.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/contact.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using Formers = AddressBook::Formers;

NodeSummary SummaryOf(NodeId node_id) {
  return {.node_id = node_id, .actor = base::ActorId{node_id}};
}

// The book of the node 1. The seat `id` has the node `id`, at the address n`id`.
class AddressBookTest : public testing::Test {
 protected:
  AddressBookTest() {
    for (SeatId id = 1; id <= 3; ++id) {
      const std::string name = absl::StrCat("n", id);
      epoch_.seats.push_back({.id = id, .name = name, .endpoint = name, .node_id = id});
    }
  }

  void Review() {
    book_.Review();
    members_.SetContacts(book_.Contacts(Formers::kLeftOut));
  }
  void List(std::vector<std::string> endpoints) {
    book_.set_listed(std::move(endpoints));
    Review();
  }
  void Answer(const std::string& endpoint, NodeId node_id, std::string name = "",
              uint64_t run = 0) {
    NodeSummary summary = SummaryOf(node_id);
    summary.name = std::move(name);
    summary.run = run;
    members_.OnAnswered(endpoint, summary, SummaryOf(1), absl::ZeroDuration(), absl::UnixEpoch());
    Review();
  }
  std::vector<std::string> Called(Formers formers = Formers::kLeftOut) const {
    std::vector<std::string> endpoints;
    for (const Contact& contact : book_.Contacts(formers)) endpoints.push_back(contact.endpoint);
    return endpoints;
  }

  Epoch epoch_{.cluster_id = 7, .number = 1};
  PeerTable members_;
  AddressBook book_{1, &epoch_, &members_, {}, {}};
};

TEST_F(AddressBookTest, WithoutAnEpochTheListIsTheVoters) {
  epoch_ = {};
  List({"x"});
  EXPECT_THAT(book_.Contacts(Formers::kLeftOut), ElementsAre(Contact{"x", MemberRole::kVoter}));
}

TEST_F(AddressBookTest, AMemberThatLeavesTheListIsUnwantedAndStillCalled) {
  List({"n2", "n3"});
  List({"n2"});
  EXPECT_THAT(book_.Unlisted(), ElementsAre(3));
  EXPECT_THAT(Called(), ElementsAre("n2", "n3"));
}

TEST_F(AddressBookTest, AMemberThatWasNeverListedIsNotUnwanted) {
  List({"n2"});
  EXPECT_THAT(book_.Unlisted(), IsEmpty());
}

TEST_F(AddressBookTest, AnEmptyListAsksForNothing) {
  List({"n2", "n3"});
  List({});
  EXPECT_THAT(book_.Unlisted(), IsEmpty());
  EXPECT_THAT(Called(), ElementsAre("n2", "n3"));
}

TEST_F(AddressBookTest, AnEndpointThatLeadsToAMemberIsCalledInItsPlace) {
  List({"n2", "n3"});
  List({"n2", "relay"});
  EXPECT_THAT(book_.Unknown(), ElementsAre("relay"));
  Answer("relay", 3);
  EXPECT_THAT(Called(), ElementsAre("n2", "relay"));
  EXPECT_THAT(book_.Unknown(), IsEmpty());
  EXPECT_THAT(book_.Unlisted(), IsEmpty());
}

TEST_F(AddressBookTest, AnEndpointThatLeadsToAnotherNodeStaysUnknown) {
  List({"n2", "n3", "new"});
  Answer("new", 4);
  EXPECT_THAT(book_.Unknown(), ElementsAre("new"));
  EXPECT_EQ(members_.At("new")->role, MemberRole::kOutsider);
}

TEST_F(AddressBookTest, ARemovedMemberThatIsStillListedIsNotWantedBack) {
  List({"n2", "n3"});
  epoch_ = Removed(epoch_, {3}, {});
  Review();
  EXPECT_THAT(Called(Formers::kCalled), ElementsAre("n2", "n3"));
  epoch_ = Following(epoch_);
  Review();
  EXPECT_THAT(Called(Formers::kCalled), ElementsAre("n2"));
  EXPECT_THAT(book_.Unknown(), IsEmpty());
  List({"n2"});
  List({"n2", "n3"});
  EXPECT_THAT(book_.Unknown(), ElementsAre("n3"));
}

TEST_F(AddressBookTest, ANewDiskTakesNoEndpointOfItsFirstListForAChange) {
  epoch_.number = 5;
  book_.Clear();
  List({"n2", "relay", "removed"});
  EXPECT_THAT(book_.Unknown(), IsEmpty());
  Answer("relay", 3);
  EXPECT_THAT(Called(), ElementsAre("n2", "relay", "removed"));
  List({"n2", "relay", "removed", "new"});
  EXPECT_THAT(book_.Unknown(), ElementsAre("new"));
  List({"n2", "relay"});
  List({"n2", "relay", "removed"});
  EXPECT_THAT(book_.Unknown(), ElementsAre("removed"));
}

TEST_F(AddressBookTest, ASeatGetsItsAddressBackWhenTheCloneOfAnotherMemberHasLeftIt) {
  List({"n2", "n3"});
  members_.OnSilent("n2", absl::UnavailableError("it is down"));
  Answer("n3", 2);
  ASSERT_EQ(book_.EndpointOf(epoch_.seats[1]), "n3");
  Answer("n3", 4);
  EXPECT_THAT(Called(), ElementsAre("n2", "n3"));
}

TEST_F(AddressBookTest, AMemberIsFollowedBackFromWhereItsCloneHasRun) {
  List({"n2", "n3", "spare"});
  members_.OnSilent("n2", absl::UnavailableError("it is down"));
  Answer("spare", 2);
  ASSERT_EQ(book_.EndpointOf(epoch_.seats[1]), "spare");
  Answer("n2", 2);
  Answer("spare", 4);
  EXPECT_EQ(book_.EndpointOf(epoch_.seats[1]), "n2");
}

TEST_F(AddressBookTest, AMemberThatIsBackIsCalledInsteadOfItsClone) {
  List({"n2", "n3"});
  members_.OnSilent("n2", absl::UnavailableError("it is down"));
  Answer("n3", 2, "", /*run=*/7);
  ASSERT_EQ(book_.EndpointOf(epoch_.seats[1]), "n3");
  Answer("n2", 2, "", /*run=*/8);
  EXPECT_THAT(Called(), ElementsAre("n2", "n3"));
  EXPECT_EQ(book_.EndpointOf(epoch_.seats[1]), "n2");
}

TEST_F(AddressBookTest, ABackChannelDoesNotHideThatAMemberHasGoneToAnotherListedAddress) {
  List({"n2", "n3", "spare"});
  Answer("n2", 2);
  Answer("spare", 2);
  ASSERT_EQ(book_.EndpointOf(epoch_.seats[1]), "n2");
  book_.OnCalled(2, {.endpoint = "spare", .is_unreached = true});
  Review();
  EXPECT_EQ(book_.EndpointOf(epoch_.seats[1]), "spare");
}

TEST_F(AddressBookTest, ASeatThatHasLostItsAddressIsCalledWhereANewNodeOfItsNameAnswers) {
  epoch_.seats[1].endpoint = "n3";
  epoch_.seats[2].endpoint = "@n3";
  List({"n2", "n3"});
  Answer("n2", 2, "n2");
  Answer("n3", 4, "stranger");
  Answer("n3", 4, "stranger");
  EXPECT_EQ(book_.EndpointOf(epoch_.seats[2]), "@n3");
  for (int round = 0; round < 3; ++round) {
    Answer("n3", 5, "n3");
    EXPECT_THAT(Called(), ElementsAre("n2", "n3"));
    EXPECT_EQ(book_.EndpointOf(epoch_.seats[2]), "n3");
  }
}

TEST_F(AddressBookTest, TwoNewDisksMayInheritEachOthersSeats) {
  epoch_.seats[1].endpoint = "n3";
  epoch_.seats[2].endpoint = "@n3";
  List({"n2", "n3"});
  Answer("n3", 2, "n2");
  Answer("n2", 5, "n2");
  EXPECT_EQ(book_.EndpointOf(epoch_.seats[2]), "@n3") << "the machine n3 may yet come back";
  for (int round = 0; round < 3; ++round) {
    Answer("n3", 4, "n3");
    Answer("n2", 5, "n2");
    EXPECT_EQ(book_.EndpointOf(epoch_.seats[2]), "n2");
  }
}

TEST_F(AddressBookTest, ASeatFindsItsHeirBeforeTheEpochSaysThatItHasLostItsAddress) {
  List({"n2", "n3"});
  for (int round = 0; round < 3; ++round) {
    Answer("n2", 5, "n2");
    Answer("n3", 2, "n3");
  }
  EXPECT_EQ(book_.EndpointOf(epoch_.seats[1]), "n3");
  EXPECT_EQ(book_.EndpointOf(epoch_.seats[2]), "n2");
}

TEST_F(AddressBookTest, AMemberThatAnswersByItsBackChannelHasNoHeir) {
  epoch_.seats[2].endpoint = "@n3";
  List({"n2", "n3"});
  Answer("@n3", 3, "n3");
  Answer("n3", 4, "n3");
  EXPECT_EQ(book_.EndpointOf(epoch_.seats[2]), "@n3");
}

TEST_F(AddressBookTest, OnlyAWildcardAddressYieldsToWhereItsNodeCallsFrom) {
  epoch_.seats[2].endpoint = "0.0.0.0:1";
  book_.OnCalled(2, {"elsewhere:1"});
  book_.OnCalled(3, {"host:1"});
  EXPECT_THAT(Called(), ElementsAre("n2", "host:1"));
}

}  // namespace
}  // namespace slipstream::gossip
