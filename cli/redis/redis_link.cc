#include "cli/redis/redis_link.h"

#include <cerrno>
#include <cstddef>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

void Flatten(const redisReply& reply, RedisLink::Texts& texts) {
  if (reply.type == REDIS_REPLY_INTEGER) texts.push_back(absl::StrCat(reply.integer));
  if (reply.str != nullptr) texts.emplace_back(reply.str, reply.len);
  for (size_t index = 0; index < reply.elements; ++index) Flatten(*reply.element[index], texts);
}

}  // namespace

absl::StatusOr<RedisLink> RedisLink::Open(const RedisUrl& url, absl::Duration timeout) {
  redisContext* const context =
      redisConnectWithTimeout(url.host.c_str(), url.port, absl::ToTimeval(timeout));
  SLIP_CHECK(context != nullptr);
  RedisLink link(context, absl::StrCat(url.host, ":", url.port));
  if (context->err != 0 || redisSetTimeout(context, absl::ToTimeval(timeout)) != REDIS_OK)
    return link.Fault(context->errstr);
  if (url.password.empty()) return link;
  url.user.empty() ? link.Send({"AUTH", url.password})
                   : link.Send({"AUTH", url.user, url.password});
  SLIP_RETURN_IF_ERROR(link.Receive().status());
  return link;
}

void RedisLink::Send(absl::Span<const absl::string_view> words) {
  std::vector<const char*> starts;
  std::vector<size_t> sizes;
  for (const absl::string_view word : words) {
    starts.push_back(word.data());
    sizes.push_back(word.size());
  }
  SLIP_CHECK(redisAppendCommandArgv(context_.get(), words.size(), starts.data(), sizes.data()) ==
             REDIS_OK);
}

absl::StatusOr<RedisLink::Texts> RedisLink::Receive() {
  void* received = nullptr;
  if (redisGetReply(context_.get(), &received) != REDIS_OK)
    return Fault(context_->err == REDIS_ERR_IO && errno == EAGAIN ? "no answer within --timeout"
                                                                  : context_->errstr);
  const std::unique_ptr<redisReply, void (*)(void*)> reply(static_cast<redisReply*>(received),
                                                           freeReplyObject);
  Texts texts;
  Flatten(*reply, texts);
  if (reply->type != REDIS_REPLY_ERROR) return texts;
  return absl::StartsWith(texts[0], "WRONGTYPE") ? absl::AbortedError(Fault(texts[0]).message())
                                                 : Fault(texts[0]);
}

absl::StatusOr<std::string> RedisLink::ReceiveOne() {
  SLIP_ASSIGN_OR_RETURN(Texts texts, Receive());
  if (texts.size() != 1) return Fault("a reply does not fit its command");
  return std::move(texts[0]);
}

absl::StatusOr<int64_t> RedisLink::ReceiveNumber() {
  SLIP_ASSIGN_OR_RETURN(const std::string text, ReceiveOne());
  if (int64_t number = 0; absl::SimpleAtoi(text, &number)) return number;
  return Fault("a reply is no number");
}

absl::Status RedisLink::Fault(absl::string_view what) const {
  return absl::FailedPreconditionError(Escape(absl::StrCat("the Redis at ", name_, ": ", what)));
}

}  // namespace slipstream::cli
