#include "storage/format/file_names.h"

#include "absl/strings/string_view.h"
#include "storage/format/floor_file.h"
#include "storage/format/identity.h"
#include "storage/format/index_file.h"
#include "storage/format/key_catalog.h"
#include "storage/format/key_run_format.h"
#include "storage/format/manifest.h"
#include "storage/format/run_format.h"
#include "storage/format/segment.h"

namespace slipstream::storage {

bool IsStoreFileName(absl::string_view name) {
  return name == kIdentityFileName || name == kManifestFileName || name == kIndexFileName ||
         name == kKeyCatalogFileName || name == kFloorFileName ||
         ParseSegmentFileName(name).has_value() || ParseRunFileName(name).has_value() ||
         ParseKeyRunFileName(name).has_value();
}

}  // namespace slipstream::storage
