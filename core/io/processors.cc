#include "core/io/processors.h"

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <sstream>
#include <thread>
#include <vector>

#include "core/io/text_file.h"

namespace causeway::io {
namespace {

// Empty if it cannot be read.
std::istringstream kernel_file(const std::string& path) {
    constexpr std::size_t kMountsBytesMax = std::size_t{16} << 20;
    return std::istringstream(read_text(path, kMountsBytesMax).value_or(""));
}

bool names_controller(const std::string& list, const std::string& controller) {
    return ("," + list + ",").find("," + controller + ",") != std::string::npos;
}

struct OwnCgroup {
    bool unified = true;  // version 2
    std::string path;
};

// The lines are "4:cpu,cpuacct:/a/b" in version 1 and "0::/a/b" in version 2. Where a machine has
// both, a controller belongs to version 1 if that names it.
OwnCgroup own_cgroup(const std::string& root, const std::string& controller) {
    OwnCgroup own;
    std::istringstream lines = kernel_file(root + "/proc/self/cgroup");
    for (std::string id, controllers, path; std::getline(lines, id, ':') &&
                                            std::getline(lines, controllers, ':') &&
                                            std::getline(lines, path);) {
        if (names_controller(controllers, controller)) {
            return {false, path};
        }
        if (controllers.empty()) {
            own.path = path;
        }
    }
    return own;
}

// The folders of the process's group and of those above it, as far as they are mounted.
std::vector<std::string> cgroup_folders(const std::string& root, const std::string& controller) {
    const OwnCgroup own = own_cgroup(root, controller);
    std::vector<std::string> folders;
    std::istringstream mounts = kernel_file(root + "/proc/self/mountinfo");
    for (std::string line; std::getline(mounts, line);) {
        std::string ignored;
        std::string top;  // the group that is mounted
        std::string mount;
        std::string type;
        std::string options;
        std::istringstream(line) >> ignored >> ignored >> ignored >> top >> mount;
        std::istringstream(line.substr(std::min(line.find(" - "), line.size()))) >> ignored >>
            type >> ignored >> options;
        if (own.unified ? type != "cgroup2"
                        : type != "cgroup" || !names_controller(options, controller)) {
            continue;
        }
        // A container has its own group mounted, and may be told the path that this has on the
        // host.
        top = top == "/" ? "" : top;
        std::string below = own.path.starts_with(top + "/") ? own.path.substr(top.size()) : "";
        mount.insert(0, root);
        for (; !below.empty(); below.erase(below.rfind('/'))) {
            folders.push_back(mount + below);
        }
        folders.push_back(mount);
    }
    return folders;
}

// The word at `index` of the file if it is a number above 0. "max" and -1 mean no limit.
std::optional<std::uint64_t> cgroup_number(const std::string& path, int index = 0) {
    std::istringstream words = kernel_file(path);
    std::int64_t number = 0;
    for (int i = 0; i <= index; ++i) {
        words >> number;
    }
    return words && number > 0 ? std::optional(static_cast<std::uint64_t>(number)) : std::nullopt;
}

std::optional<double> quota_of(std::optional<std::uint64_t> time_us,
                               std::optional<std::uint64_t> period_us) {
    if (!time_us || !period_us) {
        return std::nullopt;
    }
    return static_cast<double>(*time_us) / static_cast<double>(*period_us);
}

template <typename T>
void lower_limit(std::optional<T>& limit, std::optional<T> other) {
    if (other && (!limit || *other < *limit)) {
        limit = other;
    }
}

}  // namespace

CgroupLimits cgroup_limits(const std::string& root) {
    CgroupLimits limits;
    for (const std::string& folder : cgroup_folders(root, "cpu")) {
        lower_limit(limits.processors, quota_of(cgroup_number(folder + "/cpu.max"),
                                                cgroup_number(folder + "/cpu.max", 1)));
        lower_limit(limits.processors, quota_of(cgroup_number(folder + "/cpu.cfs_quota_us"),
                                                cgroup_number(folder + "/cpu.cfs_period_us")));
    }
    for (const std::string& folder : cgroup_folders(root, "memory")) {
        lower_limit(limits.memory_bytes, cgroup_number(folder + "/memory.max"));
        lower_limit(limits.memory_bytes, cgroup_number(folder + "/memory.limit_in_bytes"));
    }
    for (const std::string& folder : cgroup_folders(root, "pids")) {
        lower_limit(limits.threads, cgroup_number(folder + "/pids.max"));
    }
    return limits;
}

double processor_share(const CgroupLimits& limits) {
    cpu_set_t allowed;
    const double count = ::sched_getaffinity(0, sizeof(allowed), &allowed) == 0
                             ? static_cast<double>(CPU_COUNT(&allowed))
                             : std::max(1U, std::thread::hardware_concurrency());
    return std::min(count, limits.processors.value_or(count));
}

unsigned usable_processors(const CgroupLimits& limits) {
    return static_cast<unsigned>(std::ceil(processor_share(limits)));
}

std::uint64_t usable_memory_bytes(const CgroupLimits& limits) {
    const std::uint64_t machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                                  static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    return std::min(machine, limits.memory_bytes.value_or(machine));
}

std::uint64_t usable_threads(const CgroupLimits& limits) {
    std::optional<std::uint64_t> lowest = limits.threads;
    if (rlimit own{}; ::getrlimit(RLIMIT_NPROC, &own) == 0 && own.rlim_cur != RLIM_INFINITY) {
        lower_limit<std::uint64_t>(lowest, own.rlim_cur);
    }
    return lowest.value_or(0);
}

}  // namespace causeway::io
