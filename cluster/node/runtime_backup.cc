// The runtime's part in backups: requests reach the taker and the source, and a restored cluster
// begins only with nodes that hold the same backup.
#include <algorithm>
#include <utility>

#include "cluster/node/runtime.h"

namespace causeway::node {
namespace {

constexpr std::string_view kRestoredWord = "restored-";

std::string origin_text(const std::string& id) {
    return id.empty() ? "was not restored" : "was restored from backup " + id;
}

}  // namespace

void Node::backup(io::Loop& loop, const CutRequest& request, CutAnswered take) {
    runtime_->backup(loop, request, std::move(take));
}

void Node::set_backup_files(const BackupFiles& files) { runtime_->set_backup_files(files); }

void Node::Runtime::open_backups() {
    backup_source_ = std::make_unique<BackupSource>(
        BackupSource::Of{*core_, *control_, loop_, apply_thread_, *store_, writer_->log(), *files_,
                         options_.name, options_.log.bytes_max / 2});
    backup_taker_ = std::make_unique<BackupTaker>(*core_, *control_, *backup_source_);
}

void Node::Runtime::backup(io::Loop& loop, const CutRequest& request, CutAnswered take) {
    loop_.post([this, &loop, request, take = std::move(take)]() mutable {
        backup_taker_->take(
            request, [&loop, take = std::move(take)](Result<std::string> answer) mutable {
                loop.post([answer = std::move(answer), take = std::move(take)]() mutable {
                    take(std::move(answer));
                });
            });
    });
}

void Node::Runtime::set_backup_files(const BackupFiles& files) {
    loop_.post([this, files] { backup_source_->set_files(files); });
}

void Node::Runtime::on_backup_call(link::ConnectionId connection, const wire::Call& call) {
    const auto answered = [this, connection, id = call.id](const Result<std::string>& answer) {
        reply(connection,
              wire::Reply{id, answer.has_value(), answer ? *answer : answer.error().message});
    };
    CutRequest request;
    decode(call.body, request) ? backup_source_->take(request, answered)
                               : answered(fail("a malformed request"));
}

void Node::Runtime::add_origin_word(std::vector<std::string>& words) const {
    if (!options_.restored_from.empty()) {
        words.push_back(std::string(kRestoredWord) + options_.restored_from);
    }
}

// Raft takes replicas at one position for equal. Once the cluster is created its founders are known
// by their data directories, and who joins is given the state.
bool Node::Runtime::rejects_origin(const link::Remote& peer) {
    if (!control_->model().cluster_id.empty()) {
        return false;
    }
    const auto word = std::find_if(peer.features.begin(), peer.features.end(),
                                   [](const auto& one) { return one.starts_with(kRestoredWord); });
    const std::string id = word == peer.features.end() ? "" : word->substr(kRestoredWord.size());
    if (id == options_.restored_from) {
        return false;
    }
    links_->reject(peer.id, peer.name + " " + origin_text(id) + ", and this node " +
                                origin_text(options_.restored_from) +
                                ": restore the same backup on every node of cluster.nodes");
    return true;
}

}  // namespace causeway::node
