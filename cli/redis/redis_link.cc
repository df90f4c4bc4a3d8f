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

constexpr size_t kSentBytesMax = 32 << 10;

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
  const absl::Status login = link.Ask(url.user.empty() ? Texts{"AUTH", url.password}
                                                       : Texts{"AUTH", url.user, url.password})
                                 .status();
  if (login.ok()) return link;
  if (absl::IsUnknown(login)) return login;
  // The words of a refusal may repeat the command.
  return link.Fault(absl::StrContains(login.message(), "WRONGPASS")
                        ? "WRONGPASS: it does not know this user with this password"
                        : "it refuses the login; the password is wrong, or it takes none");
}

absl::StatusOr<std::vector<RedisLink::Reply>> RedisLink::AskAll(absl::Span<const Texts> commands) {
  std::vector<Reply> replies;
  for (size_t sent_count = 0; sent_count < commands.size();) {
    for (size_t bytes = 0; sent_count < commands.size() && bytes < kSentBytesMax;)
      bytes += Send(commands[sent_count++]);
    while (replies.size() < sent_count) {
      replies.push_back(Receive());
      if (absl::IsUnknown(replies.back().status())) return replies.back().status();
    }
  }
  return replies;
}

RedisLink::Reply RedisLink::Ask(const Texts& command) {
  Send(command);
  return Receive();
}

absl::Status RedisLink::Select(int64_t database) {
  if (database != database_) SLIP_RETURN_IF_ERROR(Ask({"SELECT", absl::StrCat(database)}).status());
  database_ = database;
  return absl::OkStatus();
}

size_t RedisLink::Send(const Texts& command) {
  constexpr size_t kFramingBytes = 6;
  size_t bytes = 0;
  std::vector<const char*> starts;
  std::vector<size_t> sizes;
  for (const absl::string_view word : command) {
    bytes += word.size() + kFramingBytes;
    starts.push_back(word.data());
    sizes.push_back(word.size());
  }
  SLIP_CHECK(redisAppendCommandArgv(context_.get(), command.size(), starts.data(), sizes.data()) ==
             REDIS_OK);
  return bytes;
}

RedisLink::Reply RedisLink::Receive() {
  void* received = nullptr;
  if (redisGetReply(context_.get(), &received) != REDIS_OK)
    return Fault(context_->err == REDIS_ERR_IO && errno == EAGAIN ? "no answer within --timeout"
                                                                  : context_->errstr);
  const std::unique_ptr<redisReply, void (*)(void*)> reply(static_cast<redisReply*>(received),
                                                           freeReplyObject);
  Texts texts;
  Flatten(*reply, texts);
  if (reply->type != REDIS_REPLY_ERROR) return texts;
  absl::StatusCode code = absl::StatusCode::kFailedPrecondition;
  if (absl::StartsWith(texts[0], "WRONGTYPE")) code = absl::StatusCode::kAborted;
  if (absl::StartsWith(texts[0], "NOPERM")) code = absl::StatusCode::kPermissionDenied;
  if (absl::StartsWithIgnoreCase(texts[0], "ERR unknown")) code = absl::StatusCode::kUnimplemented;
  return absl::Status(code, Fault(texts[0]).message());
}

absl::StatusOr<int64_t> RedisLink::NumberOf(const Reply& reply) const {
  SLIP_RETURN_IF_ERROR(reply.status());
  if (int64_t number = 0; reply->size() == 1 && absl::SimpleAtoi(reply->front(), &number))
    return number;
  return Fault("a reply is no number");
}

absl::Status RedisLink::Fault(absl::string_view what) const {
  return absl::UnknownError(Escape(absl::StrCat("the Redis at ", name_, ": ", what)));
}

}  // namespace slipstream::cli
