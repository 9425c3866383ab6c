#include "gateway/program/serve/process/disk_trouble.h"

#include <cstdlib>

#include <spdlog/spdlog.h>

#include "core/base/shortage.h"
#include "gateway/program/serve/process/program_log.h"

namespace causeway::root {

std::string remedy_for_shortage(std::string_view line) {
    switch (shortage_in(line)) {
        case Shortage::kSpace:
            return "free some space on that file system or raise the quota, and start again";
        case Shortage::kDescriptors:
            return "raise the limit of open files (ulimit -n, or fs.file-max), and start again";
        case Shortage::kNone:
            break;
    }
    return {};
}

std::string remedy_for_damage(const std::string& data_dir, bool in_cluster) {
    const std::string first =
        in_cluster ? "refill only the damaged sets: causeway cluster refill --help; or " : "";
    return "check the disk; if the fault stays, " + first + "move " + data_dir +
           " away, keep it, and " +
           (in_cluster ? "refill this node from the others: causeway cluster repair --help"
                       : "restore a backup: causeway backup restore --help");
}

void end_process(const std::string& damage_remedy, const std::string& line) {
    const std::string shortage = remedy_for_shortage(line);
    if (shortage.empty()) {
        spdlog::critical("{}; stopping: what cannot be trusted must not serve; {}", line,
                         damage_remedy);
    } else {
        spdlog::critical("{}; stopping: {}", line, shortage);
    }
    end_log();
    std::_Exit(shortage.empty() ? kExitDisk : kExitNotNow);
}

int exit_status_of(node::OpenFault fault) {
    return fault == node::OpenFault::kDamage          ? kExitDisk
           : fault == node::OpenFault::kConfiguration ? kExitConfiguration
                                                      : kExitNotNow;
}

}  // namespace causeway::root
