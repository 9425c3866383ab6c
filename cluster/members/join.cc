#include "cluster/members/join.h"

#include <filesystem>

#include "cluster/control/machine.h"
#include "cluster/link/links.h"
#include "cluster/members/admission.h"
#include "cluster/members/control.h"
#include "cluster/members/identity.h"
#include "cluster/members/upgrade.h"
#include "cluster/wire/codec.h"
#include "core/io/loop.h"
#include "core/io/timer.h"
#include "core/wal/posix_disk.h"

namespace causeway::node {
namespace {

constexpr std::uint64_t kAskAgainMs = 1'000;

// Dials every seed and asks whoever answers, again and again: a member that has no way to the
// leader of the control group says so, and another may have one.
class Asking final : public link::LinkEvents {
public:
    Asking(io::Loop& loop, const JoinOptions& join, std::string command)
        : loop_(loop), join_(join), command_(std::move(command)), timer_(loop, [this] {
              if (join_.waiting) {
                  join_.waiting(why_not().message);
              }
              ask();
          }) {}

    Result<> open(const link::LinkOptions& options) {
        auto links = link::Links::open(loop_, options, *this);
        if (!links) {
            return tl::unexpected(links.error());
        }
        links_ = std::move(*links);
        std::vector<link::PeerAddress> seeds;
        for (const auto& [host, port] : join_.seeds) {
            seeds.push_back({NodeId(seeds.size() + 1), "", host, port});
        }
        links_->set_peers(std::move(seeds));
        timer_.start(kAskAgainMs, kAskAgainMs);
        return {};
    }

    // What a member has said counts for more than a seed that was not reached.
    [[nodiscard]] JoinError why_not() const {
        if (is_name_taken()) {
            return {
                {"another node has this name: if it is this one, mount its volume, or give that "
                 "up by `causeway cluster repair " +
                 join_.name + "` on a member"},
                JoinFault::kNameTaken};
        }
        if (is_removed()) {
            return {{answer_}, JoinFault::kRemoved};
        }
        const std::vector<link::PeerStatus> seeds = links_->status().peers;
        const std::string unreached = seeds.empty() || seeds.front().last_error.empty()
                                          ? "no seed answers"
                                          : "no seed answers: " + seeds.front().last_error;
        return {{!answer_.empty()    ? answer_
                 : !open_.empty()    ? "a seed is reached, and has not answered yet"
                 : !refusal_.empty() ? refusal_
                                     : unreached},
                JoinFault::kNotNow};
    }

    std::optional<JoinAdmission> admission;

private:
    [[nodiscard]] bool is_name_taken() const {
        return answer_ == control::text_of(control::Code::kNameTaken);
    }
    [[nodiscard]] bool is_removed() const {
        return answer_ == control::text_of(control::Code::kNodeRemoved);
    }

    void on_connected(const link::Remote& peer) override {
        open_.push_back(peer.id);
        ask();
    }
    void on_disconnected(NodeId peer) override { std::erase(open_, peer); }
    void on_peer_up(const link::Remote&) override {}
    void on_peer_down(NodeId) override {}
    void on_frame(NodeId, std::uint8_t, SharedBytes) override {}
    void on_call(link::ConnectionId, const link::Remote&, wire::Call) override {}
    void on_refused(std::string_view line) override { refusal_ = line; }

    void on_reply(NodeId, wire::Reply reply) override {
        if (is_removed()) {
            return;
        }
        if (!reply.ok) {
            // One member that knows the name outweighs founders that know nothing.
            const bool stays =
                is_name_taken() && reply.body != control::text_of(control::Code::kNodeRemoved);
            answer_ = stays ? answer_ : reply.body;
            if (is_removed()) {
                loop_.stop();
            }
            return;
        }
        auto given = decode_admission(reply.body);
        if (!given) {
            answer_ = "the answer of a member cannot be read: is it of a newer version?";
            return;
        }
        admission = std::move(given);
        loop_.stop();
    }

    void ask() {
        for (const NodeId seed : open_) {
            std::string frame;
            wire::append(wire::Call{++asked_, "join", command_}, frame);
            links_->send(seed, frame);
        }
    }

    io::Loop& loop_;
    const JoinOptions& join_;
    std::string command_;
    std::string answer_;   // the last of a member
    std::string refusal_;  // the last of a link
    io::Timer timer_;
    std::unique_ptr<link::Links> links_;
    std::vector<NodeId> open_;
    std::uint64_t asked_ = 0;
};

Result<> check_unused(const std::string& data_dir) {
    auto files = wal::PosixDisk::open(data_dir);
    if (!files) {
        return fail(files.error().message);
    }
    const auto membership = load_membership(**files);
    if (!membership) {
        return tl::unexpected(membership.error());
    }
    std::error_code ignored;
    if ((*membership && !(*membership)->joined) ||
        (!*membership && std::filesystem::exists(data_dir + "/wal", ignored))) {
        return fail(data_dir +
                    " is the data directory of another node; a node joins with an empty one");
    }
    return {};
}

tl::unexpected<JoinError> unusable(const std::string& line) {
    return tl::unexpected(JoinError{{line}, JoinFault::kDirectory});
}

}  // namespace

tl::expected<NodeId, JoinError> join(io::Loop& loop, const JoinOptions& options) {
    if (auto unused = check_unused(options.data_dir); !unused) {
        return unusable(unused.error().message);
    }
    auto files = wal::PosixDisk::open(options.data_dir);
    if (!files) {
        return unusable(files.error().message);
    }
    auto identity = load_identity(**files, options.data_dir, options.random);
    if (!identity) {
        return unusable(identity.error().message);
    }
    control::AddNode command;
    command.node = {uuid_text(identity->id), options.name, options.address,
                    control::Roles{options.gateway, options.core}, ""};
    link::LinkOptions link;
    link.self = NodeId{};
    // A directory that has joined before may hold replicas, which only its own cluster can use.
    if (const auto known = read_stored_control_state(**files)) {
        link.cluster_id = control::handshake_id(known->model(), options.cluster);
    }
    link.name = options.name;
    link.node_uuid = identity->id;
    link.boot = identity->boot;
    link.server = options.link_server;
    link.client = options.link_client;
    link.seed = options.random;
    link.features = handshake_features_of(options.level);
    io::Timer limit(loop, [&loop] { loop.stop(); });
    limit.start(options.limit_ms);
    Asking asking(loop, options, control::encode(command));
    if (auto opened = asking.open(link); !opened) {
        return unusable(opened.error().message);
    }
    loop.run();
    if (!asking.admission) {
        return tl::unexpected(asking.why_not());
    }
    if (auto stored = store_admission(**files, *asking.admission); !stored) {
        return unusable(stored.error().message);
    }
    return asking.admission->id;
}

DataKind kind_of_data(const std::string& data_dir) {
    auto files = wal::PosixDisk::open(data_dir);
    if (!files) {
        return DataKind::kOther;
    }
    const auto read = load_membership(**files);
    if (!read) {
        return DataKind::kOther;
    }
    const std::optional<Membership>& membership = *read;
    if (!membership) {
        std::error_code ignored;
        const bool used = std::filesystem::exists(data_dir + "/wal", ignored) ||
                          std::filesystem::exists(data_dir + "/store", ignored);
        return used ? DataKind::kOther : DataKind::kNew;
    }
    const auto known = read_stored_control_state(**files);
    if (!membership->joined || !known) {
        return DataKind::kOther;
    }
    // The state that a node is given when it joins may be from just before that.
    const auto own = known->model().nodes.find(membership->self);
    const bool core = own != known->model().nodes.end() && own->second.roles.core;
    return core ? DataKind::kOther : DataKind::kOfGateway;
}

Result<> forget_membership(const std::string& data_dir) {
    auto files = wal::PosixDisk::open(data_dir);
    if (!files) {
        return fail(files.error().message);
    }
    // The identity goes last: as long as it is there, the cluster says again that it was removed.
    for (const char* name : {"wal", "store", "membership", "control", "identity"}) {
        const std::string path = data_dir + "/" + name;
        std::error_code error;
        std::filesystem::remove_all(path, error);
        if (error) {
            return fail("cannot remove " + path + ": " + error.message());
        }
        if (auto synced = (*files)->sync_directory(); !synced) {
            return fail(synced.error().message);
        }
    }
    return {};
}

}  // namespace causeway::node
