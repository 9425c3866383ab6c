// suppressions.txt hides RocksDB's calls from ThreadSanitizer, and with them its locks. What one
// thread hands to another under such a lock, as in the block cache, would seem to be a race. Every
// program of the preset tsan has these functions in place of RocksDB's, and they tell of the order.
#include <dlfcn.h>
#include <pthread.h>

#include <cstdint>

#include <sanitizer/tsan_interface.h>

// NOLINTBEGIN(readability-identifier-naming): the names are those of RocksDB's port/port_posix.h.
namespace rocksdb::port {

class Mutex {
public:
    void Lock();
    void Unlock();
};

class CondVar {
public:
    void Wait();
    bool TimedWait(std::uint64_t until_us);

private:
    [[maybe_unused]] pthread_cond_t condition_;
    Mutex* mutex_;
};

namespace {

template <typename Function>
Function* original(const char* symbol) {
    return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, symbol));
}

}  // namespace

void Mutex::Lock() {
    static auto* const lock = original<void(Mutex*)>("_ZN7rocksdb4port5Mutex4LockEv");
    lock(this);
    __tsan_acquire(this);
}

void Mutex::Unlock() {
    static auto* const unlock = original<void(Mutex*)>("_ZN7rocksdb4port5Mutex6UnlockEv");
    __tsan_release(this);
    unlock(this);
}

void CondVar::Wait() {
    static auto* const wait = original<void(CondVar*)>("_ZN7rocksdb4port7CondVar4WaitEv");
    __tsan_release(mutex_);
    wait(this);
    __tsan_acquire(mutex_);
}

bool CondVar::TimedWait(std::uint64_t until_us) {
    static auto* const wait =
        original<bool(CondVar*, std::uint64_t)>("_ZN7rocksdb4port7CondVar9TimedWaitEm");
    __tsan_release(mutex_);
    const bool timed_out = wait(this, until_us);
    __tsan_acquire(mutex_);
    return timed_out;
}

}  // namespace rocksdb::port
// NOLINTEND(readability-identifier-naming)
