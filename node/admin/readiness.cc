#include "node/admin/readiness.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "node/report/condition_board.h"

namespace slipstream::node {
namespace {

struct ReadinessCheck {
  absl::string_view name;
  absl::string_view sound_text;
};

std::vector<ReadinessCheck> ChecksOf(const Serving& serving) {
  std::vector<ReadinessCheck> checks = {
      {"log", "it was read"},
      {"engine", "it takes writes"},
      {"disk", "it works"},
      {"clock", "nothing is known to be wrong with it"},
      {"peers", "it has caught up with those that it reached at its start"},
      {"member", "it was not removed"},
      {"leaving", "the node stays"}};
  if (serving.callers->security() != nullptr) checks.push_back({"tls", "its certificate counts"});
  if (serving.edge != nullptr) checks.push_back({"mirror", "it has its downloads"});
  return checks;
}

std::string CheckLine(absl::string_view name, bool has_passed, absl::string_view text) {
  return absl::StrFormat("%-4s  %-7s  %s\n", has_passed ? "ok" : "FAIL", name, text);
}

}  // namespace

HttpResponse AnswerReadiness(const Serving& serving, const HttpRequest& request) {
  const NodeConditions found = serving.conditions->Look();
  HttpResponse response{.status = found.is_ready() ? 200 : 503,
                        .body = found.is_ready() ? "ready\n" : "not ready\n"};
  const auto add = [&](absl::string_view name, bool has_passed, absl::string_view text) {
    if (!has_passed || request.query == "verbose")
      response.body += CheckLine(name, has_passed, text);
  };
  for (const ReadinessCheck& check : ChecksOf(serving)) {
    std::string text;
    bool has_passed = true;
    for (const gossip::Condition& each : found.own.conditions) {
      if (TraitsOf(each.kind).check != check.name) continue;
      absl::StrAppend(&text, text.empty() ? "" : "; ", Describe(each));
      has_passed = has_passed && !found.own.Bars(each, gossip::Duty::kTakeClients);
    }
    add(check.name, has_passed, text.empty() ? check.sound_text : text);
  }
  if (found.refuses_redis) {
    add("redis", false,
        absl::StrCat("it sends its Redis clients away, as ",
                     Describe(*found.own.Obstacle(gossip::Duty::kTakePinnedClients))));
  } else if (serving.redis != nullptr) {
    add("redis", true, "it serves its Redis clients");
  }
  return response;
}

HttpResponse AnswerUnready(const gossip::Condition& condition) {
  return {.status = 503,
          .body = "not ready\n" +
                  CheckLine(TraitsOf(condition.kind).check, false, Describe(condition))};
}

}  // namespace slipstream::node
