// Finds the lines of a list of devices that repeat the name or the client id of an earlier line.
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <absl/container/flat_hash_map.h>

namespace causeway::root {

// It keeps 16 bytes for each name and client id.
class RepeatedDevices {
public:
    // Effect: notes the device, which is JSON. Returns what it repeats, or an empty text.
    [[nodiscard]] std::string note(const std::string& device, std::uint64_t line);

private:
    absl::flat_hash_map<std::size_t, std::uint64_t> first_lines_;  // by hash
};

}  // namespace causeway::root
