// The workload of shadows: the devices of shadow_device.h and coap_device.h, and apps that change
// the same shadows, call the devices, and run jobs over them and over many that never connect. Each
// request of an app goes through any gateway, as gateway/shadows/fleet_request.cc sends it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/message/router.h"
#include "core/shadow/model.h"
#include "core/state/machine.h"
#include "gateway/calls/set_client.h"
#include "test/sim/cluster/shadow_notes.h"

namespace causeway::sim {

class CoapDevice;
class ShadowDevice;

// Of a publish with ShadowNotes::kTooMuch it makes more messages than a queue takes.
class OverflowRule final : public Router {
public:
    static constexpr std::uint64_t kQueueMessagesMax = 2;
    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    [[nodiscard]] bool interested(std::string_view topic) const override {
        return topic.find("/$shadow/") != std::string_view::npos;
    }
};

class ShadowApps {
public:
    // A replica of the set that has this key. It is asked for only after the faults.
    using StateOf = std::function<const state::Machine&(std::string_view key)>;
    using IsRetained = std::function<bool(const std::string& topic)>;

    ShadowApps(World& world, Fleet& fleet, StateOf state_of);
    ~ShadowApps();

    void start();
    // Both are empty in the end. The first names a device that a job has passed without a command.
    [[nodiscard]] std::string passed_over() const;
    [[nodiscard]] std::string unfinished() const;
    // Precondition: all is at rest. Empty: all is as it should be.
    [[nodiscard]] std::string judge(const IsRetained& is_retained);
    [[nodiscard]] const ShadowTotals& totals() const { return notes_.totals; }

private:
    struct Job {
        enum class Step : std::uint8_t { kDefine, kEnroll, kStart, kSteer, kOver };
        std::size_t index = 0;  // in the history
        std::string subject;
        shadow::Plan plan;
        Step step = Step::kDefine;
        std::uint64_t resumes = 0;  // that were asked for
        std::uint64_t resumes_answered = 0;
    };
    struct Called {
        ShadowHistory::CommandName name;
        shadow::Order order;
    };
    using Done = std::function<void(const CallResult& result)>;
    using Answered = std::function<void(const shadow::Answer& answer)>;

    void submit(const std::string& key, std::string command, bool takes_space, Done done);
    // `answered` is not called if the set's answer does not come.
    void request(const std::string& subject, std::string_view name, shadow::Request::Action action,
                 Answered answered);
    void act();
    void act_on_devices();
    void ask(const std::string& device, const ShadowNotes::Drawn& drawn, bool is_last);
    void call(const Called& called);
    void cancel();
    void begin_job();
    void drive(Job& job);
    void steer(Job& job, shadow::SteerJob::Action action);
    void note_report(Job& job, std::string_view json);
    [[nodiscard]] std::string read(shadow::Query::Kind kind, const std::string& subject,
                                   const std::string& name = {}) const;
    [[nodiscard]] std::map<std::string, std::string> states_in(const Job& job) const;

    ShadowNotes notes_;
    World& world_;
    StateOf state_of_;
    std::vector<std::unique_ptr<ShadowDevice>> devices_;
    std::unique_ptr<CoapDevice> coap_;  // a further connection of the first of them
    std::vector<std::string> absent_;
    std::set<std::string> registered_;
    std::vector<std::string> ready_;   // registered, and subscribed
    std::set<std::string> read_last_;  // shadows, after all else
    std::vector<Called> calls_;
    std::deque<Job> jobs_;
};

}  // namespace causeway::sim
