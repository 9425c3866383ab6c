// Lists of devices and captures of messages, in the forms in which people and their tools save
// them. Each becomes JSON Lines, with every record on the line where it began, so that a line
// number in a later message is still that of the file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include <absl/functional/any_invocable.h>

#include "core/base/result.h"
#include "rules/engine/rule_set.h"

namespace causeway::root {

// The whole file, or the standard input for "-", as core/base/text.h decodes it. Errors name it.
[[nodiscard]] Result<std::string> read_input(const std::string& path,
                                             std::size_t bytes_max = rules::kFileBytesMax);

// The lines of a list.
class Lines {
public:
    // Effect: sets the line, or returns false at the end. Errors name the file.
    using Source = absl::AnyInvocable<Result<bool>(std::string& line)>;
    Lines(Source source, std::uint64_t bytes) : source_(std::move(source)), bytes_(bytes) {}

    // False: the list has ended, or there is a fault().
    bool next(std::string& line);
    // Why the list cannot be read to its end; empty: it can, so far.
    [[nodiscard]] const std::string& fault() const { return fault_; }
    // The size of all lines together; 0: not known.
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
    Source source_;
    std::uint64_t bytes_;
    std::string fault_;
};

// Opens messages saved as JSON Lines, an array, or objects over several lines; comments and
// trailing commas are allowed. Input that begins with a line of JSON is read as it comes, so it may
// have any length or be an open pipe. Other input is read whole. Any other form stays as it is, for
// the reader of its lines to refuse. A message may take 32 MiB. Errors name the file.
[[nodiscard]] Result<Lines> open_capture(const std::string& path);

// Like open_capture(), for devices of up to 1 MiB each, which may also be a table (device_table.h).
// One wrong row refuses the whole table, and oddities of its header go to stderr. `product` is for
// a table that names none.
[[nodiscard]] Result<Lines> open_devices(const std::string& path, const std::string& product = {});

}  // namespace causeway::root
