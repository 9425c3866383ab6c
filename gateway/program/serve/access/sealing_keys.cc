#include "gateway/program/serve/access/sealing_keys.h"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/members/sealed_control.h"
#include "gateway/program/serve/access/key_source.h"

namespace causeway::root {
namespace {

// The rule files that a restore has kept are as they were in the backup.
bool holds_clear_rules(const std::filesystem::path& nodes) {
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator at(nodes, error), end; !error && at != end;
         at.increment(error)) {
        if (at.depth() == 1 && at->path().filename() == "audit") {
            at.disable_recursion_pending();
        } else if (std::error_code ignored;
                   at->is_regular_file(ignored) && std::ifstream(at->path()).get() != 0) {
            return true;
        }
    }
    return false;
}

}  // namespace

Result<> SealingKeys::open() {
    read_ = read_sealing_keys(config_);
    if (!read_) {
        return tl::unexpected(read_.error());
    }
    std::error_code ignored;
    from_regular_file_ = std::filesystem::is_regular_file(config_.sealing.key_file, ignored);
    ring_->give(*read_);
    return ring_->follow(node::read_stored_key_agreement(config_.node.data_dir))
        .map_error([this](const Error& error) {
            return Error{config_.node.data_dir + " " + error.message};
        });
}

void SealingKeys::refresh(bool always) {
    if (from_regular_file_) {
        read_ = read_sealing_keys(config_);
    }
    if (command_.valid() &&
        command_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
        read_ = command_.get();
    }
    run_command_ = run_command_ || (always && !config_.sealing.key_command.empty());
    if (!command_.valid() && std::exchange(run_command_, false)) {
        command_ = std::async(std::launch::async, read_sealing_keys, std::cref(config_));
    }
    std::vector<std::string> ids;
    for (const keyring::Key& key : read_.value_or(std::vector<keyring::Key>())) {
        ids.push_back(key.id());
    }
    const std::string lack = keyring::lack_of_keys(ring_->agreement(), ids);
    const std::string before = fault_;
    fault_ = !read_ ? read_.error().message : lack.empty() ? "" : "the cluster " + lack;
    if (!fault_.empty() && fault_ != before) {
        spdlog::error(
            "sealing: {}; this hub goes on with the keys it has, but would not start again",
            fault_);
    } else if (read_ && fault_.empty() && ids != ring_->given()) {
        ring_->give(*read_);
        spdlog::info("sealing: the keys have changed, and the first is now {}", ids.front());
    }
}

Standing SealingKeys::standing() const {
    return {"sealing", fault_,
            "the keys are refused: the hub would not start again; the log says why"};
}

std::string SealingKeys::outlook() const {
    const std::vector<std::string> given = ring_->given();
    if (given.empty()) {
        return "no sealing key is given, so secrets are stored in the clear; "
               "docs/operate/sealing.md says "
               "how to seal them";
    }
    if (ring_->agreement() == keyring::Agreement{{given.front()}, true}) {
        return "secrets are sealed with key " + given.front();
    }
    return "secrets will be sealed with key " + given.front() +
           "; `causeway sealing status` shows how far that is";
}

std::vector<std::string> SealingKeys::leftovers() const {
    const std::filesystem::path data(config_.node.data_dir);
    std::vector<std::string> folders;
    if (std::error_code ignored; std::filesystem::exists(data / "previous", ignored)) {
        folders.emplace_back("previous");
    }
    if (holds_clear_rules(data / "restored/nodes")) {
        folders.emplace_back("restored");
    }
    return folders;
}

}  // namespace causeway::root
