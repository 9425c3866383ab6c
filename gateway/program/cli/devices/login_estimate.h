// How long a node that has restarted needs to check the passwords of an import once more
// (docs/devices/passwords.md, "When a fleet returns"). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace causeway::root {

class LoginEstimate {
public:
    // `cost` is that of the import's clear passwords: "full", "light" or "none".
    explicit LoginEstimate(std::string_view cost);

    // Effect: counts the password of a device in JSON, unless it has none or a quick one.
    void add(std::string_view device);
    // Returns lines for the operator. Empty: one thread needs less than a minute.
    [[nodiscard]] std::string text() const;

private:
    std::uint64_t clear_us_;  // to verify one password that came as clear text
    std::uint64_t devices_ = 0;
    std::uint64_t total_us_ = 0;
};

}  // namespace causeway::root
