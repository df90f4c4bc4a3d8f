#include "tests/sim/edges/till_accidents.h"

#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/sim/edges/content.h"
#include "tests/sim/edges/till.h"

namespace slipstream::sim {
namespace {

enum class Blow {
  kNewDisk,
  kNewDiskOffline,
  kSpareDisk,  // It has fetched the upload long before it takes over.
  kOldCopy,
  kOldCopyKept,  // The operator says --keep-edge.
  kLostRecord,
  kLostRecordAndOldHub,
  kHubDelete,
};
constexpr uint64_t kBlowCount = 8;

// Not thread-safe.
class TillAccident {
 public:
  TillAccident(Shop* shop, base::Random* rng)
      : shop_(*shop),
        rng_(*rng),
        parts_(shop->parts()),
        edge_(*parts_.hosts[kUploader]),
        hub_(*parts_.hosts[0]),
        blow_(static_cast<Blow>(rng->Below(kBlowCount))),
        till_(
            &edge_, &parts_.write_count,
            [this](const storage::Mutation& write) { return shop_.Write(edge_, write); },
            [this](const std::string& key) { return AllowsBehind() || shop_.MayRead(key); }) {
    if (blow_ == Blow::kLostRecordAndOldHub && parts_.setting.hub_count != 1)
      blow_ = Blow::kLostRecord;
  }

  void Run() {
    edge_.Record("till", static_cast<uint64_t>(blow_), 0);
    WorkToRest();
    TakeCopies();
    const Content early = Sold(edge_);
    WorkToRest();
    if (HasFailed()) return;
    const Content late = Sold(edge_);
    Strike(late);
    Work();
    parts_.way.cut_off.clear();
    shop_.RunFor(kAmpleTime);
    // A disk that has held all of the hub's values has no conflict, whichever side is preferred.
    const bool has_no_conflict = blow_ == Blow::kNewDisk && !parts_.setting.keeps;
    if (has_no_conflict) Resume(node::ResumeSide::kHub);
    if (blow_ == Blow::kOldCopyKept) Resume(node::ResumeSide::kEdgeOnly);
    if (blow_ == Blow::kHubDelete && !parts_.setting.keeps && shop_.IsStopped(kUploader))
      KeepDoomedSales();
    shop_.Settle();
    if (HasFailed()) return;
    if (blow_ == Blow::kOldCopyKept) return CheckDropped(early, late);
    Check(till_.Audit(hub_, parts_.setting.keeps));
    if (has_no_conflict) Check(till_.FindUndone(hub_));
  }

 private:
  // A shop that is cut off sells from whatever its disk has. No sale may be lost even so.
  bool AllowsBehind() const { return parts_.way.cut_off.contains(kUploader); }

  void Work() {
    for (int left = 3; left > 0; --left) till_.Sell();
    // A key that differed at the fetch may be a false conflict, and a hub
    // that has gone back may show a delete again.
    const bool may_return = !parts_.way.cut_off.empty() || blow_ == Blow::kLostRecordAndOldHub;
    till_.Void(may_return ? Till::Promise::kMayReturn : Till::Promise::kLasts);
    shop_.RunFor(kAmpleTime / 3);
  }

  void WorkToRest() {
    Work();
    shop_.Settle();
    shop_.RunFor(kAmpleTime / 3);  // It stores its mark.
  }

  void TakeCopies() {
    if (blow_ == Blow::kLostRecordAndOldHub) copy_ = hub_.disk().Clone();
    if (blow_ == Blow::kOldCopy || blow_ == Blow::kOldCopyKept) copy_ = edge_.disk().Clone();
    if (blow_ != Blow::kSpareDisk) return;
    NodeHost& spare = *parts_.hosts[kClone];
    shop_.StartFrom(spare, std::make_unique<storage::MemoryFileSystem>());
    shop_.RunFor(kAmpleTime);
    spare.Crash(Death::kStop);
    copy_ = spare.disk().Clone();
  }

  void Strike(const Content& sold) {
    if (blow_ == Blow::kNewDiskOffline || (blow_ != Blow::kNewDisk && rng_.OneIn(2)))
      parts_.way.cut_off.insert(kUploader);
    if (blow_ == Blow::kHubDelete) {
      DeleteAtHub(sold);
    } else if (blow_ == Blow::kLostRecord || blow_ == Blow::kLostRecordAndOldHub) {
      LoseRecord(sold);
    } else {
      if (copy_ == nullptr) copy_ = std::make_unique<storage::MemoryFileSystem>();
      shop_.StartFrom(edge_, std::move(copy_));
    }
    shop_.RunFor(kAmpleTime);
    if (blow_ == Blow::kLostRecord) CheckHas(hub_, sold);
    if (blow_ == Blow::kOldCopy && parts_.way.cut_off.empty() && !parts_.setting.keeps)
      CheckHas(edge_, sold);
    // The till then counts from 1 again after the resume.
    if (blow_ == Blow::kNewDisk && parts_.setting.keeps && rng_.OneIn(2)) shop_.Settle();
  }

  // The edge is off meanwhile, or has only lost its link and remembers its last check.
  void DeleteAtHub(const Content& sold) {
    const bool stays_up = rng_.OneIn(2);
    if (stays_up) {
      LoseLink();
      RegainLink();
      LoseLink();
    } else {
      edge_.Crash(Death::kStop);
    }
    for (const auto& [key, content] : sold)
      shop_.Write(hub_, {.kind = storage::Mutation::Kind::kDelete, .key = key, .value = {}});
    shop_.RunFor(kAmpleTime / 3);
    if (!stays_up) return edge_.Start();
    RegainLink();
    CheckHas(hub_, sold);
  }

  void LoseLink() {
    parts_.way.cut_off.insert(kUploader);
    shop_.RunFor(kAmpleTime);
  }

  void RegainLink() {
    parts_.way.cut_off.clear();
    shop_.Settle();
  }

  void CheckHas(NodeHost& node, const Content& sold) const {
    const Content found = Sold(node);
    for (const auto& [key, content] : sold) {
      if (!found.contains(key) || found.at(key) != content)
        Check(absl::StrCat("node ", node.index(), " lacks the last value of ", key));
    }
  }

  void LoseRecord(const Content& sold) {
    edge_.Crash(Death::kKill);
    shop_.NoteDamage();
    // The first key is the counter. Beside an old hub, a sale would have no copy left.
    const auto hit = std::next(sold.begin(), copy_ != nullptr ? 0 : rng_.Below(sold.size()));
    FlipRecord(edge_, hit->first, hit->second.value);
    edge_.Start();
    if (copy_ == nullptr) return;
    shop_.StartFrom(hub_, std::move(copy_));
    till_.ForgetLost(hub_);
    // Nobody has the damaged value any more, so the operator gives it up.
    if (absl::IsDataLoss(edge_.replica().Get(hit->first, edge_.Now()).status()))
      shop_.Write(edge_,
                  {.kind = storage::Mutation::Kind::kDelete, .key = hit->first, .value = {}});
  }

  void Resume(node::ResumeSide side) {
    for (int left = 20; left > 0 && !shop_.IsStopped(kUploader); --left)
      shop_.RunFor(kAmpleTime / 3);
    if (shop_.IsStopped(kUploader)) shop_.Resume(kUploader, {side});
  }

  // The start has found earlier damage. A lost record may have been a void, so the edge cannot tell
  // who has deleted the sales. It must ask, and the operator says --keep-edge.
  void KeepDoomedSales() {
    const Content sold = Sold(edge_);
    shop_.Resume(kUploader, {.side = node::ResumeSide::kNone, .asks_first = true});
    shop_.RunFor(kAmpleTime);
    CheckHas(edge_, sold);
    Resume(node::ResumeSide::kEdgeOnly);
  }

  // The hub keeps none of the keys that came after the copy, although the stop has fetched them.
  void CheckDropped(const Content& early, const Content& late) {
    if (parts_.setting.keeps) return;
    for (const auto& [key, content] : Sold(hub_)) {
      if (!early.contains(key) && late.contains(key) && late.at(key) == content)
        Check("the hub still has " + key);
    }
  }

  Content Sold(NodeHost& node) const {
    return LongLivedContent(node, storage::RangeOfPrefix(till_.prefix()), parts_.world);
  }

  void Check(const std::string& fault) const {
    if (!fault.empty()) parts_.world.failures.Report("mirror sale", fault);
  }

  bool HasFailed() const { return parts_.world.failures.first().has_value(); }

  Shop& shop_;
  base::Random& rng_;
  const Shop::Parts parts_;
  NodeHost& edge_;
  NodeHost& hub_;
  Blow blow_;
  Till till_;
  std::unique_ptr<storage::MemoryFileSystem> copy_;
};

}  // namespace

void StrikeTill(Shop& shop, base::Random& rng) { TillAccident(&shop, &rng).Run(); }

}  // namespace slipstream::sim
