// Tells a temporary lack of disk space or file descriptors from a failed disk and from damaged
// data. It goes by the system's error message, because that is all that RocksDB keeps of an error,
// and all that every layer above passes on.
#pragma once

#include <cerrno>
#include <cstdint>
#include <string_view>
#include <system_error>

namespace causeway {

enum class Shortage : std::uint8_t {
    kNone,
    kSpace,        // The disk is full, or a quota is used up.
    kDescriptors,  // The process or the whole system has as many open files as it may.
};

// Returns the shortage that an error's message names.
[[nodiscard]] inline Shortage shortage_in(std::string_view message) {
    const auto names = [message](int error_number) {
        return message.find(std::generic_category().message(error_number)) !=
               std::string_view::npos;
    };
    if (names(ENOSPC) || names(EDQUOT)) {
        return Shortage::kSpace;
    }
    return names(EMFILE) || names(ENFILE) ? Shortage::kDescriptors : Shortage::kNone;
}

}  // namespace causeway
