// The fields that certificates and revocation lists have in common, as times and text.
#ifndef SLIPSTREAM_NODE_TLS_X509_FIELDS_H_
#define SLIPSTREAM_NODE_TLS_X509_FIELDS_H_

#include <string>

#include "absl/time/time.h"

struct X509_name_st;
struct asn1_string_st;

namespace slipstream::node {

// `time` must have passed ASN1_TIME_check.
absl::Time TimeOf(const asn1_string_st* time);

// "CN=shop,O=Slipstream".
std::string TextOf(const X509_name_st* name);
// The bytes as they are.
std::string TextOf(const asn1_string_st* string);

// "CN=shop,O=Slipstream (key 4f2a9c01)". An authority and its successor have the same name, so only
// the beginning of `key_id` tells them apart. That may be null.
std::string AuthorityInWords(const X509_name_st* name, const asn1_string_st* key_id);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_X509_FIELDS_H_
