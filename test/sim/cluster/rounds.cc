#include "test/sim/cluster/rounds.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>

namespace causeway::sim {
namespace {

constexpr TimeUs kJudgedStepMax = 20 * kSecond;
constexpr TimeUs kStepAmidFaultsMax = 1 * kSecond;

}  // namespace

std::string payloads_of(const Probe& probe) {
    std::string all;
    for (const Probe::Got& one : probe.got) {
        absl::StrAppend(&all, " ", one.payload);
    }
    return all;
}

bool in_order(const Probe& probe, const std::vector<std::uint8_t>& qos) {
    auto got = probe.got.begin();
    for (std::size_t i = 0; i < qos.size(); ++i) {
        if (got != probe.got.end() && got->payload == std::to_string(i)) {
            ++got;
        } else if (qos[i] != 0) {
            return false;
        }
    }
    return got == probe.got.end();
}

void Rounds::judge(std::uint32_t rounds) {
    end_round();
    judged_ = true;
    rounds_left_ = rounds;
}

void Rounds::poll() {
    if (done()) {
        return;
    }
    if (steps_.empty() && !judged_ && fleet_.rests()) {
        world_.after(200 * kMs, [this] { poll(); });
        return;
    }
    world_.after(2 * kMs, [this] { poll(); });
    if (steps_.empty()) {
        rounds_left_ -= judged_ ? 1 : 0;
        begin_round();
    }
    const Step& step = steps_.front();
    if (acted_at_ == 0) {
        acted_at_ = world_.now() + 1;
        step.act();
        return;
    }
    if (std::ranges::all_of(probes_, &Probe::answered) && step.holds()) {
        steps_.pop_front();
        acted_at_ = 0;
        if (steps_.empty()) {
            passed_ += judged_ ? 1 : 0;
            end_round();
        }
        return;
    }
    const bool broken = std::ranges::any_of(probes_, &Probe::broken);
    if (broken || world_.now() > acted_at_ + (judged_ ? kJudgedStepMax : kStepAmidFaultsMax)) {
        fail(step.what + (broken ? ", but a client was refused or closed" : ", and it does not"));
        end_round();
    }
}

void Rounds::fail(const std::string& what) {
    if (judged_) {
        world_.fail(absl::StrCat(invariant_, ": ", what));
    }
}

void Rounds::end_round() {
    for (const auto& one : probes_) {
        one->cut();
    }
    probes_.clear();
    steps_.clear();
    acted_at_ = 0;
}

Probe& Rounds::add_probe(std::string client_id) {
    return *probes_.emplace_back(std::make_unique<Probe>(world_, fleet_, std::move(client_id)));
}

}  // namespace causeway::sim
