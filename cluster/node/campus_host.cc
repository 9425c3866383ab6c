#include "cluster/node/campus_host.h"

#include <utility>

#include "cluster/members/problems.h"
#include "cluster/members/sealed_control.h"
#include "cluster/node/on_loop.h"

namespace causeway::node {
namespace {

campus::Options campus_options_of(const NodeOptions& node) {
    constexpr std::size_t kEntryOverheadBytes = 4'096;
    return {.name = node.campus.name,
            .server_reference = node.campus.reference,
            .session_grace_ms = node.campus.grace_ms,
            .order_bytes_max = node.log.segment_bytes / 2 - kEntryOverheadBytes,
            .random_seed = node.random};
}

}  // namespace

CampusHost::CampusHost(DataDirectory& data, io::Loop& loop, ControlHost& host, Lanes& lanes)
    : data_directory_(data),
      core_loop_(loop),
      control_host_(host),
      lanes_(lanes),
      campus_(campus_options_of(data.options()), host.core(), host.control(), *this) {}

OpenResult CampusHost::open() {
    control_host_.peers().add_call_handler(
        campus::kCampusRpcMethod, [this](const std::string& body, PeerLinks::Reply reply) {
            if (campus::Request request; decode(body, request)) {
                campus_.handle_request(std::move(request), callback_guard_(std::move(reply)));
            } else {
                reply(fail("a malformed request"));
            }
        });
    if (!data_directory_.options().campus.server || !data_directory_.options().core) {
        return {};
    }
    campus_link_ = std::make_unique<CampusLink>(
        data_directory_, [this](campus::Request request, campus::AnswerCallback answered) {
            core_loop_.post(
                [this, asked = std::move(request), then = std::move(answered)]() mutable {
                    campus_.handle_request(std::move(asked), callback_guard_(std::move(then)));
                });
        });
    const Result<> opened = campus_link_->listen_and_dial();
    return opened ? OpenResult() : refuse_start(OpenFault::kNotNow, opened.error().message);
}

void CampusHost::call_other_campus(const campus::Request& request,
                                   campus::AnswerCallback answered) {
    auto then = once_on_loop(core_loop_, std::move(answered));
    if (campus_link_) {
        campus_link_->call(request, std::move(then));
    } else {
        then(Result<std::string>(
            fail(data_directory_.options().name + " has no section campus in its configuration")));
    }
}

void CampusHost::read_set_state(GroupId set, StateRead reading, campus::AnswerCallback answered) {
    control_host_.core().tell_lane(
        set, [this, set, read = std::move(reading),
              then = once_on_loop(core_loop_, std::move(answered))](Lane& lane) mutable {
            if (lane.find_set(set) == nullptr) {
                then(Result<std::string>(fail(group_text(set) + " has moved to another node")));
                return;
            }
            lanes_.host_of(set).apply_thread().ask(
                set, [read = std::move(read), then = std::move(then)](
                         replica::SetState& state) mutable { then(read(state)); });
        });
}

void CampusHost::run_on_reader_thread(ReaderTask work, campus::AnswerCallback answered) {
    reader_thread_.run(
        [work = std::move(work), then = once_on_loop(core_loop_, std::move(answered))]() mutable {
            then(work());
        });
}

std::unique_ptr<state::SnapshotReader> CampusHost::open_table_snapshot(GroupId set) {
    return data_directory_.store().snapshot_reader(set);
}

std::string CampusHost::missing_sealing_keys(const control::Model& other) const {
    return keyring::lack_of_keys(key_agreement_in(other), data_directory_.options().keys->given());
}

}  // namespace causeway::node
