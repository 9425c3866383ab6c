// libuv closes a descriptor with syscall(SYS_close), which ThreadSanitizer does not intercept. It
// would take the next user of that number for one that races with the last. Every program of the
// preset tsan has this syscall() in place of glibc's, so that it sees those closes too.
#include <dlfcn.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdarg>

// NOLINTNEXTLINE(cert-dcl50-cpp,readability-inconsistent-*): glibc declares it so.
extern "C" long syscall(long number, ...) noexcept {
    std::array<long, 6> arguments{};
    va_list list;
    va_start(list, number);
    for (long& argument : arguments) {
        argument = va_arg(list, long);
    }
    va_end(list);
    const auto [a, b, c, d, e, f] = arguments;
    if (number == SYS_close) {
        return ::close(static_cast<int>(a));
    }
    // Not a static variable, because the guard of one may itself wait in syscall().
    auto* const of_glibc = reinterpret_cast<long (*)(long, ...)>(::dlsym(RTLD_NEXT, "syscall"));
    return of_glibc(number, a, b, c, d, e, f);
}
