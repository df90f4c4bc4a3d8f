#include "node/tls/x509_fields.h"

#include <openssl/asn1.h>
#include <openssl/x509.h>

#include <cstddef>
#include <ctime>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "node/tls/openssl.h"

namespace slipstream::node {
namespace {

constexpr size_t kShownKeyIdBytes = 4;

}  // namespace

absl::Time TimeOf(const ASN1_TIME* time) {
  std::tm parts = {};
  SLIP_CHECK(ASN1_TIME_to_tm(time, &parts) == 1);
  return absl::FromTM(parts, absl::UTCTimeZone());
}

std::string TextOf(const X509_NAME* name) {
  const BioPointer sink = WriteToMemory();
  X509_NAME_print_ex(sink.get(), name, 0, XN_FLAG_RFC2253);
  return BytesOf(sink);
}

std::string TextOf(const ASN1_STRING* string) {
  return std::string(reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
                     static_cast<size_t>(ASN1_STRING_length(string)));
}

std::string AuthorityInWords(const X509_NAME* name, const ASN1_OCTET_STRING* key_id) {
  if (key_id == nullptr) return TextOf(name);
  return absl::StrCat(TextOf(name), " (key ",
                      absl::BytesToHexString(TextOf(key_id).substr(0, kShownKeyIdBytes)), ")");
}

}  // namespace slipstream::node
