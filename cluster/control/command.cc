// See command.h.
#include "cluster/control/command.h"

#include <utility>

#include "cluster/control/archives.h"
#include "cluster/control/record_fields.h"

namespace causeway::control {
namespace {

constexpr std::uint8_t kFormat = 1;

}  // namespace

std::string encode(const Command& command) {
    std::string bytes(1, static_cast<char>(kFormat));
    std::visit(
        [&](const auto& one) {
            ByteWriter(bytes).u8(kControlCommandKinds.number_of(one));
            write_tagged(one, bytes);
        },
        command);
    return bytes;
}

std::optional<Command> decode_command(std::string_view bytes) {
    if (bytes.size() < 2 || static_cast<std::uint8_t>(bytes[0]) != kFormat) {
        return std::nullopt;
    }
    std::optional<Command> command;
    bool sound = false;
    kControlCommandKinds.make(static_cast<std::uint8_t>(bytes[1]), command,
                       [&](auto& one) { sound = read_tagged(bytes.substr(2), one); });
    if (!sound) {
        command.reset();
    }
    return command;
}

}  // namespace causeway::control
