// Joins the answers of several parts into one result.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>
#include <variant>

#include <absl/functional/any_invocable.h>

namespace causeway {

// Each part adds to `whole` and then calls arrive(). Any thread may arrive, but only one thread may
// touch `whole`.
template <typename Whole>
class Gathering {
public:
    using Done = absl::AnyInvocable<void(Whole whole)>;

    Gathering(std::size_t parts, Done done) : missing_(parts), done_(std::move(done)) {}

    // Precondition: some part has not arrived yet.
    void expect_another() { ++missing_; }
    // Effect: the last arrival calls `done`, and destroys it on the same thread.
    void arrive() {
        if (--missing_ == 0) {
            std::exchange(done_, nullptr)(std::move(whole));
        }
    }

    Whole whole{};

private:
    std::atomic<std::size_t> missing_;
    Done done_;
};

// `parts` is at least 1. A caller that does not know the number counts itself as the only part,
// calls expect_another() for each that it asks, and arrives last.
template <typename Whole>
[[nodiscard]] std::shared_ptr<Gathering<Whole>> gather(std::size_t parts,
                                                       typename Gathering<Whole>::Done done) {
    return std::make_shared<Gathering<Whole>>(parts, std::move(done));
}

// Like gather(), for parts without a result: calls `done` when all have arrived.
[[nodiscard]] inline auto after_all(std::size_t parts, absl::AnyInvocable<void()> done) {
    return gather<std::monostate>(parts,
                                  [task = std::move(done)](std::monostate) mutable { task(); });
}

}  // namespace causeway
