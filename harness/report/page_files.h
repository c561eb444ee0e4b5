#pragma once

#include "harness/formats/json/json_writer.h"
#include "harness/report/data_block.h"

namespace causalcheck {

/// Writes the field "files" of a run in the data block: the history and the ShiViz log that its
/// page can save. They come from the program's own writers, and are packed with zlib and base64.
/// A log without events, or with very many clock entries, is left out.
void write_page_files(JsonWriter& w, const ReportedRun& run);

}  // namespace causalcheck
