#include "core/io/descriptors.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <limits>
#include <vector>

namespace causeway::io {
namespace {

constexpr int kNoDescriptorLimit = std::numeric_limits<int>::max();

struct DescriptorPlan {
    struct Band {
        int begin = 0;
        int end = 0;
    };
    int shared_end = kNoDescriptorLimit;
    int spare_end = kNoDescriptorLimit;
    std::array<Band, 4> bands{};  // by SocketUse
    std::atomic<int> kept_from_clients = 0;
    std::atomic<std::uint64_t> refused = 0;
};

DescriptorPlan& descriptor_plan() {
    static DescriptorPlan plan;
    return plan;
}

}  // namespace

int raise_descriptor_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return kNoDescriptorLimit;
    }
    const rlimit raised{limit.rlim_max, limit.rlim_max};
    if (limit.rlim_cur < limit.rlim_max && ::setrlimit(RLIMIT_NOFILE, &raised) == 0) {
        limit = raised;
    }
    return static_cast<int>(std::min<rlim_t>(limit.rlim_cur, kNoDescriptorLimit));
}

void reserve_descriptors(int limit, const DescriptorReserve& reserve) {
    DescriptorPlan& plan = descriptor_plan();
    plan.shared_end = limit - reserve.total();
    plan.spare_end = plan.shared_end + reserve.files / 2;
    const int links = plan.shared_end + reserve.files;
    const int api = links + reserve.links;
    const int requests = api + reserve.api;
    plan.bands = {{{}, {links, api}, {api, requests}, {requests, limit}}};
}

void keep_from_clients(int count) { descriptor_plan().kept_from_clients = count; }
int kept_from_clients() { return descriptor_plan().kept_from_clients; }

bool has_spare_descriptors(std::size_t count) {
    std::vector<int> opened;
    bool spare = true;
    while (spare && opened.size() < count) {
        const int one = ::eventfd(0, EFD_CLOEXEC);
        if (one >= 0) {
            opened.push_back(one);
        }
        spare = one >= 0 && one < descriptor_plan().spare_end;
    }
    for (const int one : opened) {
        ::close(one);
    }
    return spare;
}

// The kernel gives out the lowest free number. So while high ones are free, many are. Else the free
// ones are counted from below. The first would not do: a socket that changes its loop leaves a gap.
ClientDescriptors client_descriptors() {
    constexpr int kGapsMax = 64;
    const int end = std::max(descriptor_plan().shared_end - kept_from_clients(), 0);
    const auto capacity = static_cast<std::uint64_t>(end);
    if (::fcntl(end - end / 16, F_GETFD) < 0 && ::fcntl(end - end / 8, F_GETFD) < 0) {
        return {capacity, 0};
    }
    const int lowest = ::eventfd(0, EFD_CLOEXEC);
    if (lowest < 0) {
        return {capacity, capacity};
    }
    int gaps = 0;
    int gap = lowest;
    while (gap < end && gaps < kGapsMax) {
        ++gaps;
        const int next = ::fcntl(lowest, F_DUPFD_CLOEXEC, gap + 1);
        gap = next < 0 ? end : next;
        if (next >= 0) {
            ::close(next);
        }
    }
    ::close(lowest);
    return {capacity, static_cast<std::uint64_t>(std::min(gap, end) - gaps)};
}

int place_socket(int socket, SocketUse use) {
    DescriptorPlan& plan = descriptor_plan();
    const auto [begin, end] = plan.bands.at(static_cast<std::size_t>(use));
    const int kept = use == SocketUse::kClient ? kept_from_clients() : 0;
    if (socket < plan.shared_end - kept || (socket >= begin && socket < end)) {
        return socket;
    }
    const int moved = begin < end ? ::fcntl(socket, F_DUPFD_CLOEXEC, begin) : -1;
    if (moved >= 0 && moved < end) {
        return moved;
    }
    if (moved >= 0) {
        ::close(moved);
    }
    ++plan.refused;
    return -1;
}

std::uint64_t sockets_refused() { return descriptor_plan().refused; }

int open_descriptors() {
    int count = 0;
    std::error_code error;
    for (std::filesystem::directory_iterator it("/proc/self/fd", error);
         !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
        ++count;
    }
    return std::max(count - 1, 0);  // One was the listing's own.
}

}  // namespace causeway::io
