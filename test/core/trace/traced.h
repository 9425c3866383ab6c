// For tests of tracing: marked bodies, steps as text, and a recorder that keeps everything.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/trace/trace.h"

namespace causeway::trace {

using Lines = std::vector<std::string>;

// 0: without a mark.
inline std::string marked_body(std::uint64_t id, std::string_view payload,
                               std::string_view properties = {}) {
    std::string body;
    if (id != 0) {
        append_mark({{0xAB}, id}, body);
    }
    append_body(properties, payload, body);
    return body;
}

// "KIND SUBJECT: DETAIL", with `!` in front if it failed and `-` if it was skipped.
inline Lines lines_of(const std::vector<Step>& steps) {
    constexpr std::array kKinds{"received", "permission", "rule",         "proposed", "durable",
                                "applied",  "answered",   "forwarded",    "retained", "republished",
                                "stored",   "delivered",  "acknowledged", "queued",   "leased",
                                "released", "settled",    "owed",         "attempt",  "expired",
                                "dropped",  "dead"};
    constexpr std::array kOutcomes{"", "-", "!"};
    Lines lines;
    for (const Step& step : steps) {
        std::string& line =
            lines.emplace_back(kOutcomes.at(static_cast<std::size_t>(step.outcome)));
        line.append(kKinds.at(static_cast<std::size_t>(step.kind)));
        line.append(step.subject.empty() ? "" : " ").append(step.subject);
        line.append(step.detail.empty() ? "" : ": ").append(step.detail);
    }
    return lines;
}

class KeptSteps final : public Recorder {
public:
    void record(Step step) override { all.push_back(std::move(step)); }
    [[nodiscard]] Selection selection() const override { return selection_; }
    void passed_over() override { ++passed; }
    void select(Selection next) {
        selection_ = std::move(next);
        selection_changed();
    }
    Lines take() { return lines_of(std::exchange(all, {})); }

    std::vector<Step> all;
    int passed = 0;

private:
    Selection selection_;
};

inline constexpr std::string_view kSampled =
    "00-0af7651916cd43dd8448eb211c80319c-00000000000000ff-01";
inline constexpr std::string_view kUnsampled =
    "00-0af7651916cd43dd8448eb211c80319c-00000000000000ff-00";

}  // namespace causeway::trace
