#include "gateway/program/cli/devices/login_estimate.h"

#include "core/base/concat.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/password.h"
#include "gateway/program/cli/shared/display.h"

namespace causeway::root {

LoginEstimate::LoginEstimate(std::string_view cost)
    : clear_us_(
          auth::verify_us_of(auth::password_cost_of(cost).value_or(auth::PasswordCost::kFull))) {}

void LoginEstimate::add(std::string_view device) {
    if (device.find("\"password") == std::string_view::npos) {
        return;
    }
    std::string clear;
    const auto parsed = auth::parse_device(device, &clear);
    if (!parsed) {
        return;
    }
    std::uint64_t verify_us = clear.empty() ? 0 : clear_us_;
    if (!parsed->passwords.empty()) {
        const auto hash = auth::parse_password_hash(parsed->passwords.front().value);
        verify_us = hash ? hash->verify_us() : 0;
    }
    devices_ += verify_us == 0 ? 0 : 1;
    total_us_ += verify_us;
}

std::string LoginEstimate::text() const {
    constexpr std::uint64_t kMinuteS = 60;
    const std::uint64_t total_s = total_us_ / 1'000'000;
    if (total_s < kMinuteS) {
        return {};
    }
    const auto on = [total_s](std::uint64_t threads) {
        const std::uint64_t seconds = total_s / threads;
        return display::duration_text(seconds < kMinuteS ? seconds : seconds - seconds % kMinuteS);
    };
    return concat("After a restart, a node needs about ", on(1), " to let these ", devices_,
                  " devices in again if it has 2 processors, and ", on(8),
                  " if it has 16.\nRaise auth.password_threads to shorten that. Passwords from "
                  "--generate-password need no such wait.\n");
}

}  // namespace causeway::root
