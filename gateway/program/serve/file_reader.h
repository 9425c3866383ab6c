// Gives each gateway loop its way to the stored files, also on a node without the API.
#pragma once

#include <memory>

#include "core/io/loop.h"
#include "core/message/submitter.h"
#include "gateway/files/store/reader.h"

namespace causeway::root {

// Call it while `loop` does not run. Both arguments must outlive the reader.
[[nodiscard]] std::unique_ptr<files::Reader> make_file_reader(io::Loop& loop, Submitter& submitter);

}  // namespace causeway::root
