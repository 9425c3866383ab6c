// Lists of devices and captures of messages, in the forms in which people and their tools save
// them. Each becomes JSON Lines, with every record on the line where it began, so that a line
// number in a later message is still that of the file.
#pragma once

#include <cstdint>
#include <functional>
#include <istream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"

namespace causeway::root {

// The whole file, or the standard input for "-", as core/base/text.h decodes it. Errors name it.
[[nodiscard]] Result<std::string> read_input(const std::string& path);

// The lines of a list.
class Lines {
public:
    // `first` comes before what `in` has. `in` is null for the standard input.
    Lines(std::optional<std::string> first, std::unique_ptr<std::istream> in, std::uint64_t bytes)
        : first_(std::move(first)), in_(std::move(in)), bytes_(bytes) {}

    // False: there is no more, or failed().
    bool next(std::string& line);
    [[nodiscard]] bool failed() const;
    // Of all lines; 0: not known.
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
    std::optional<std::string> first_;
    std::unique_ptr<std::istream> in_;
    std::uint64_t bytes_;
};

// What begins with a line of JSON is read as it comes, so it may be of any length, or a pipe that
// stays open. Anything else is read whole and given to `to_lines`. Errors name the file.
[[nodiscard]] Result<Lines> open_lines(
    const std::string& path, const std::function<Result<std::string>(std::string_view)>& to_lines);

// Of JSON Lines, an array of objects, or objects over several lines, with comments and last commas.
// What is none of those stays as it is, for the reader of its lines to refuse.
[[nodiscard]] std::string as_json_lines(std::string_view text);

// The same, and of a table with the columns product and name, separated by commas, semicolons or
// tabs. Errors: the line, and what is wrong with the table.
[[nodiscard]] Result<std::string> device_lines(std::string_view text);

// One device, with "tags" as an object if it had them as text such as "site=north, line=2".
[[nodiscard]] std::string with_tags_as_object(std::string line);

}  // namespace causeway::root
