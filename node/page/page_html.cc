#include "node/page/page_html.h"

#include <cstddef>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/digest.h"

namespace slipstream::node {
namespace {

constexpr char kHtml[] =
#include "node/page/index_html.inc"
    ;

// Returns how a policy names the text of the file's one element `tag`.
std::string HashSource(absl::string_view tag) {
  const absl::string_view html = kHtml;
  const size_t opened = html.find('>', html.find(absl::StrCat("<", tag)));
  const size_t end = html.find(absl::StrCat("</", tag, ">"), opened);
  SLIP_CHECK(end != absl::string_view::npos);
  const base::Digest digest = base::Sha256(html.substr(opened + 1, end - opened - 1));
  return absl::StrCat("'sha256-", absl::Base64Escape(digest.view()), "'");
}

}  // namespace

HttpResponse PageHtml() {
  const std::string policy = absl::StrCat(
      "default-src 'none'; script-src ", HashSource("script"), "; style-src ", HashSource("style"),
      "; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
      "frame-ancestors 'none'; require-trusted-types-for 'script'");
  return {.body = kHtml,
          .content_type = "text/html; charset=utf-8",
          .headers = {{"Content-Security-Policy", policy}}};
}

}  // namespace slipstream::node
