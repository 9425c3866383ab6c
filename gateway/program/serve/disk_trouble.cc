#include "gateway/program/serve/disk_trouble.h"

#include "core/base/shortage.h"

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
    return "check the disk; if the fault stays, move " + data_dir + " away, keep it, and " +
           (in_cluster ? "refill this node from the others: causeway cluster repair --help"
                       : "restore a backup: causeway backup restore --help");
}

}  // namespace causeway::root
