// Devices in a table as a spreadsheet saves it: a header with the columns product and name, and
// cells that commas, semicolons, tabs or bars separate (docs/devices/devices.md, "Many devices").
// Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::root {

// The size limit of a table row, or of a device in JSON.
inline constexpr std::size_t kDeviceBytesMax = std::size_t{1} << 20;

class DeviceTable {
public:
    // nullopt: none of the first rows is a header. `text` outlives the table. A row that names no
    // product is of `product`, and unless that is empty the header needs no such column.
    [[nodiscard]] static std::optional<DeviceTable> find(std::string_view text,
                                                         std::string_view product = {});

    // Effect: `line` is the device that begins on the next line of the text, in JSON; empty if none
    // does. False: the text has ended. Errors: the line, and what is wrong with it.
    Result<bool> next(std::string& line);

    // Notes on columns that are ignored, or whose tag has another name than their title.
    [[nodiscard]] std::vector<std::string> notes() const;

private:
    [[nodiscard]] Result<std::string> device_of(const std::vector<std::string>& cells) const;

    char separator_ = ',';
    std::string product_;
    std::vector<std::string> titles_;
    std::vector<std::string> keys_;  // what each title means
    std::string_view rest_;
    std::size_t line_ = 0;       // the last that next() has given
    std::size_t rest_line_ = 1;  // where rest_ begins
};

// One device, with "tags" as an object if it had them as text such as "site=north, line=2".
[[nodiscard]] std::string with_tags_as_object(std::string line);

}  // namespace causeway::root
