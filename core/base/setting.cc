#include "core/base/setting.h"

#include <type_traits>

namespace causeway {
namespace {

template <typename Member>
constexpr bool kIsPlainNumber =
    std::is_unsigned_v<std::remove_pointer_t<Member>> && !std::is_same_v<Member, bool*>;

}  // namespace

std::optional<std::uint64_t> Setting::number() const {
    const auto read = []<typename Held>(Held held) -> std::optional<std::uint64_t> {
        if constexpr (kIsPlainNumber<Held>) {
            return *held;
        }
        return std::nullopt;
    };
    return std::visit(read, member);
}

void Setting::set_number(std::uint64_t value) const {
    const auto write = [&]<typename Held>(Held held) {
        if constexpr (kIsPlainNumber<Held>) {
            *held = static_cast<std::remove_pointer_t<Held>>(value);
        }
    };
    std::visit(write, member);
}

std::string Setting::plain_meaning() const {
    std::string plain(meaning);
    for (std::size_t at = 0; (at = plain.find("](")) != std::string::npos;) {
        plain.erase(at, plain.find(')', at) + 1 - at);
        plain.erase(plain.rfind('[', at), 1);
    }
    std::erase(plain, '`');
    return plain;
}

}  // namespace causeway
