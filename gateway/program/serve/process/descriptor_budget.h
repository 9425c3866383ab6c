// How many of the files that the process may open are kept from clients, and what the log says of
// that. core/io/descriptors.h enforces it. Admin loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/io/descriptors.h"
#include "gateway/program/config/config.h"

namespace causeway::root {

class DescriptorBudget {
public:
    // Effect: raises the limit and keeps the reserve. Make it before other threads run.
    explicit DescriptorBudget(const Config& config);

    [[nodiscard]] std::size_t limit() const { return static_cast<std::size_t>(limit_); }
    // How many table files the store may keep open.
    [[nodiscard]] int store_files() const { return store_files_; }
    // Effect: logs how many connections fit. Call it when the hub's own files are open.
    void tell_cap() const;
    // Effect: warns if sockets were refused since the last warning, at most once a minute.
    void tell_refusals(MonoMs now);

private:
    // Returns `wanted`, or the limit divided by `parts` if that is less.
    [[nodiscard]] int share(std::uint64_t wanted, int parts) const;

    int limit_;
    int store_files_;
    io::DescriptorReserve reserve_;
    std::uint64_t refusals_told_ = 0;
    std::optional<MonoMs> told_at_;
};

}  // namespace causeway::root
