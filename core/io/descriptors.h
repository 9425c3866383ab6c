// How the file descriptors of the process are shared, so that no crowd of connections takes those
// that the store and the log need. The kernel always gives out the lowest free number, so nothing
// has to be counted:
//
//   | anybody | files, and links that we dial | accepted links | API | requests |
//   0         shared_end                                                    limit
//
// A socket that gets a number from shared_end on is moved into the band of its use. It is refused
// if that band is full, or if it is a client's. The plan is the process's, as the limit is.
#pragma once

#include <cstddef>
#include <cstdint>

namespace causeway::io {

enum class SocketUse : std::uint8_t {
    kClient,   // a device or an app; it has no band
    kLink,     // accepted from another node
    kApi,      // accepted by the HTTP API
    kRequest,  // an HTTP request of ours
};

// The sizes of the bands.
struct DescriptorReserve {
    int files = 0;
    int links = 0;
    int api = 0;
    int requests = 0;

    [[nodiscard]] int total() const { return files + links + api + requests; }
};

// Effect: raises the soft limit of open files to the hard one, if that is allowed. Returns the
// limit that is in force.
int raise_descriptor_limit();
// Effect: keeps the highest numbers below `limit`. Call it before other threads run. Without a
// call, nothing is kept.
void reserve_descriptors(int limit, const DescriptorReserve& reserve);

// Effect: clients get none of the `count` numbers below shared_end from now on. They are for sinks,
// which cannot move their descriptors. Any thread may call this and the functions below.
void keep_from_clients(int count);
[[nodiscard]] int kept_from_clients();
// Whether `count` more descriptors could be opened, and leave half of the band of files free.
[[nodiscard]] bool has_spare_descriptors(std::size_t count);

// How many descriptors clients can have, and how many of them are in use at least.
struct ClientDescriptors {
    std::uint64_t capacity = 0;
    std::uint64_t used = 0;
};
[[nodiscard]] ClientDescriptors client_descriptors();

// Returns `socket` if it may stay where it is, a duplicate of it in the band of its use, or -1 if
// it is refused. `socket` stays open in any case.
[[nodiscard]] int place_socket(int socket, SocketUse use);
// Returns how many sockets were refused since the start.
[[nodiscard]] std::uint64_t sockets_refused();
// Returns how many descriptors the process has open, or 0 if /proc does not say.
[[nodiscard]] int open_descriptors();

}  // namespace causeway::io
