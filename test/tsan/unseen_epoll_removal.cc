// libcurl 7.88 closes the socket of a failed connect before it asks to stop watching it. libuv then
// removes that number from its own loop's epoll set, which cannot touch the thread that has the
// number by then. Every program of the preset tsan has this epoll_ctl(), so that ThreadSanitizer
// does not take a removal for a use of the descriptor.
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

// NOLINTNEXTLINE(*-reserved-identifier,cert-dcl*,readability-identifier-naming): the runtime's name
extern "C" int __interceptor_epoll_ctl(int set, int operation, int descriptor, epoll_event* event);

// NOLINTNEXTLINE(readability-inconsistent-*): glibc has other names for the parameters.
extern "C" int epoll_ctl(int set, int operation, int descriptor, epoll_event* event) noexcept {
    if (operation == EPOLL_CTL_DEL) {
        return static_cast<int>(::syscall(SYS_epoll_ctl, set, operation, descriptor, event));
    }
    return __interceptor_epoll_ctl(set, operation, descriptor, event);
}
