// Three rings with clocks that a test moves, and the questions between them as bytes.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <utility>

#include "gateway/admin/tracing/gather.h"
#include "gateway/admin/tracing/ring.h"

namespace causeway::tracing {

using Kind = trace::StepKind;
using trace::Branch;
using trace::Outcome;

inline trace::Step step_of(Kind kind, std::uint64_t index = 0, trace::Copy copy = {},
                           Outcome outcome = Outcome::kOk, std::string_view detail = {}) {
    trace::Step step = trace::make_step({{7}, 1}, kind, copy, detail, outcome);
    step.set = 1;
    step.index = index;
    step.qos = 1;
    return step;
}

struct Nodes {
    static constexpr std::int64_t kEpochUs = 1'800'000'000'000'000;
    static constexpr std::int64_t kOneWayUs = 2000;

    Options options;
    std::int64_t now_us = 1;
    std::array<std::int64_t, 3> ahead_us{};
    std::array<bool, 3> silent{};
    std::array<std::unique_ptr<Ring>, 3> rings;

    explicit Nodes(Options given = {}) : options(std::move(given)) {
        for (std::size_t node = 0; node < rings.size(); ++node) {
            start(node);
        }
        now_us += 1'000'000;
    }

    void start(std::size_t node) {
        rings.at(node) = std::make_unique<Ring>(options, ++now_us, [this, node] {
            return Instant{now_us, kEpochUs + now_us + ahead_us.at(node)};
        });
        rings.at(node)->select({});
    }

    // Each step takes 100 microseconds.
    void at(std::size_t node, trace::Step step, std::uint64_t message = 1) {
        now_us += 100;
        step.mark.message = message;
        rings.at(node)->record(std::move(step));
    }
    void everywhere(const trace::Step& step, std::uint64_t message = 1) {
        for (const std::size_t node : {1, 2, 0}) {
            at(node, step, message);
        }
    }

    std::vector<Witness> ask_all(const Question& question) {
        const std::int64_t asked_us = kEpochUs + now_us + ahead_us[0];
        now_us += kOneWayUs;
        std::vector<Witness> all;
        for (std::size_t node = 0; node < rings.size(); ++node) {
            Witness& witness = all.emplace_back(Witness{"n" + std::to_string(node)});
            if (!silent.at(node)) {
                witness.said = decode_testimony(
                    encode(rings.at(node)->answer(decode_question(encode(question)).value())));
                witness.ahead_us =
                    clock_ahead_us(witness.said.value().now_us, asked_us, asked_us + 2 * kOneWayUs);
            }
        }
        return all;
    }

    Page page(const Question& question) {
        Page got;
        gather([this](const Question& what, auto take) { take(ask_all(what)); }, question,
               kEpochUs + 1'000'000, [&got](Page made) { got = std::move(made); });
        return got;
    }
    Story story() { return page({Ask::kNewest, {.messages = {1}}}).stories.at(0); }
};

}  // namespace causeway::tracing
