// The data directory is for the hub's user alone: what is in it, secrets of devices too, is in the
// clear. At the start, main thread.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace causeway::root {

// Effect: the folder is there, also after a power cut, and nobody but its owner may use it or what
// the hub keeps there, whoever made it. What else is in it keeps its own rights, and so does a
// folder that holds things of others. With certs/ in it others may still pass through it, but not
// list it: programs on this machine verify the hub by certs/ca.crt. Returns a line for the log if
// some file stays open to others, else nothing. Error: it cannot be made.
Result<std::string> open_data_folder(const std::string& folder);

// Effect: the file has all of `text`, and its owner alone may read it; or it is as before. Error:
// one line that names it.
Result<> write_private(const std::string& path, const std::string& text);

// What is right in the folder, as far as it can be read.
[[nodiscard]] std::vector<std::filesystem::path> files_in(const std::filesystem::path& folder);

}  // namespace causeway::root
