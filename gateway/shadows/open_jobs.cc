#include "gateway/shadows/open_jobs.h"

#include <algorithm>
#include <utility>

namespace causeway::api {
namespace {

constexpr MonoMs kListOpenJobsEveryMs = 3'000;
// The pause after a page and the rest after a pass are so many times as long as these took. So one
// job keeps the search busy for about a fortieth of the time, and all jobs for a tenth.
constexpr MonoMs kPausePerPage = 9;
constexpr MonoMs kRestPerPass = 3;
constexpr MonoMs kPagePauseMaxMs = 2'000;
constexpr MonoMs kPassRestMinMs = 2'000;
constexpr MonoMs kPassRestMaxMs = 600'000;

}  // namespace

void OpenJobs::set_in_charge(bool in_charge) {
    in_charge_ = in_charge;
    if (in_charge && !std::exchange(is_working_, true)) {
        begin_step();
    }
}

void OpenJobs::begin_step() {
    const MonoMs now = sets_.now();
    if (!in_charge_) {
        is_working_ = false;
        return;
    }
    if (now >= list_at_) {
        sets_.read_all<shadow::Answer>(
            shadow::record_key_of({shadow::Query::Kind::kOpenJobs}),
            [this](const Gathered<shadow::Answer>& all) { take_jobs(all); });
        return;
    }
    const auto first =
        std::ranges::min_element(passes_, {}, [](const auto& one) { return one.second.due_at; });
    if (first == passes_.end() || first->second.due_at > now) {
        const MonoMs at = first == passes_.end() ? list_at_ : first->second.due_at;
        sets_.after(std::min(at, list_at_) - now, [this] { begin_step(); });
        return;
    }
    Pass& pass = first->second;
    page_began_at_ = now;
    pass.began_at = pass.began_at == 0 ? now : pass.began_at;
    // Whoever started the job had the right to its search.
    access::Principal hub;
    hub.role = access::Role::kAdmin;
    choose_devices(finder_, pass.job, hub, pass.after, [this, &pass](auto chosen) {
        if (chosen) {
            find_lacking(pass, std::move(*chosen));
        } else {
            end_page(pass, nullptr);
        }
    });
}

void OpenJobs::take_jobs(const Gathered<shadow::Answer>& all) {
    std::map<std::string, Pass> listed;
    for (const shadow::Answer& list : all.parts) {
        for (const Json& job : parse_json(list.json)) {
            if (job.value("stay_open", false) && job.value("state", "") != "choosing") {
                listed.emplace(job.value("command_id", ""), Pass{job});
            }
        }
    }
    // The pass of a job whose set has no leader just now keeps its place.
    if (all.missing.empty()) {
        std::erase_if(passes_, [&listed](const auto& one) { return !listed.contains(one.first); });
    }
    passes_.merge(listed);
    list_at_ = sets_.now() + kListOpenJobsEveryMs;
    begin_step();
}

void OpenJobs::find_lacking(Pass& pass, DeviceFinder::Page<std::string> chosen) {
    if (chosen.items.empty()) {
        end_page(pass, &chosen.next);
        return;
    }
    const shadow::Query query{.kind = shadow::Query::Kind::kNotEnrolled,
                              .subject = shadow::subject_of(pass.job.value("name", "")),
                              .devices = std::move(chosen.items)};
    sets_.read_view<shadow::Answer>(
        slot_of(query.subject), record_key_of(query),
        [this, &pass, next = std::move(chosen.next)](const Called<shadow::Answer>& lacking) {
            if (lacking && lacking->status == 200) {
                enroll(pass, parse_json(lacking->json), next);
            } else {
                end_page(pass, nullptr);
            }
        });
}

void OpenJobs::enroll(Pass& pass, const Json& lacking, std::string next) {
    if (lacking.empty()) {
        end_page(pass, &next);
        return;
    }
    shadow::Enroll newcomers;
    for (const Json& device : lacking) {
        newcomers.devices.emplace_back(device.get_ref<const std::string&>());
    }
    const std::string subject = shadow::subject_of(pass.job.value("name", ""));
    const std::string id = pass.job.value("command_id", "");
    std::string command;
    encode(CommandHeader{},
           shadow::Request{shadow::Sender::kApp, subject, id, std::move(newcomers)}, command);
    sets_.call(slot_of(subject), std::move(command),
               [this, &pass, after = std::move(next)](const CallResult& result) {
                   const Called<std::string_view> bytes = result.answer();
                   shadow::Answer answer;
                   const bool is_done = bytes && decode(*bytes, answer) && answer.status == 200;
                   end_page(pass, is_done ? &after : nullptr);
               });
}

void OpenJobs::end_page(Pass& pass, const std::string* next) {
    const MonoMs now = sets_.now();
    pass.due_at = next == nullptr ? now + kPassRestMinMs : now;
    if (next != nullptr) {
        pass.after = *next;
    }
    if (next != nullptr && next->empty()) {
        const MonoMs took_ms = now - std::exchange(pass.began_at, 0);
        pass.due_at = now + std::clamp(took_ms * kRestPerPass, kPassRestMinMs, kPassRestMaxMs);
    }
    sets_.after(std::min((now - page_began_at_ + 1) * kPausePerPage, kPagePauseMaxMs),
                [this] { begin_step(); });
}

}  // namespace causeway::api
