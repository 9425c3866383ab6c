#include "certs/watch.h"

#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <limits>

#include "certs/files.h"
#include "certs/issue.h"
#include "certs/openssl.h"
#include "core/base/hash.h"

namespace causeway::certs {
namespace {

constexpr std::int64_t kSecondsOfDay = 86'400;

std::string number(const timespec& time) {
    return std::to_string(time.tv_sec) + "," + std::to_string(time.tv_nsec);
}

}  // namespace

std::string stamps_of(std::span<const std::string> files) {
    std::string text;
    for (const std::string& file : files) {
        struct stat status {};
        const bool there = ::stat(file.c_str(), &status) == 0;
        text += there ? std::to_string(status.st_ino) + "," + std::to_string(status.st_size) + "," +
                            number(status.st_mtim) + "," + number(status.st_ctim) + ";"
                      : "none;";
    }
    return text;
}

std::uint64_t hash_of(std::span<const std::string> files) {
    std::uint64_t hash = 0;
    for (const std::string& file : files) {
        const auto text = read_file(file, "file", {.bytes_max = kListBytesMax, .text = false});
        hash = hash64(text ? *text : std::string("none"), hash);
    }
    return hash;
}

std::string list_beside(const std::string& ca) {
    return std::filesystem::path(ca).replace_extension(".crl");
}

Result<> check_pem_authorities(const std::string& path) {
    const auto objects = read_objects(path, "CA file", ObjectKind::kCertificate);
    if (!objects) {
        return tl::unexpected(objects.error());
    }
    const auto der = std::ranges::find(*objects, false, &EncodedObject::was_pem);
    if (der != objects->end()) {
        return fail("CA file " + path + " has DER at " + der->place +
                    ", and this setting takes only PEM; convert it with: openssl x509 -inform DER "
                    "-in " +
                    path + " -out converted.pem");
    }
    return read_certificates(path, "CA file").map([](const auto&) {});
}

std::vector<std::string> ending_within(std::span<const std::string> files, std::int64_t now_s,
                                       int days) {
    std::vector<std::string> lines;
    for (const std::string& file : files) {
        const auto listed = list_file(file, now_s);
        for (const Listed& one : listed ? *listed : std::vector<Listed>{}) {
            if (one.not_after < now_s + days * kSecondsOfDay) {
                lines.push_back("certificate " + one.name + " in " + file +
                                (one.not_after < now_s
                                     ? " has expired"
                                     : " ends within " + std::to_string(days) + " days"));
            }
        }
    }
    return lines;
}

std::int64_t first_end_s(std::span<const std::string> files) {
    std::int64_t first = std::numeric_limits<std::int64_t>::max();
    for (const std::string& file : files) {
        const auto chain = read_certificates(file, "certificate");
        if (!chain) {
            continue;
        }
        const X509* issuer = last_issuer_in(*chain);
        for (const CertificatePtr& one : *chain) {
            const std::int64_t end = seconds_of(X509_get0_notAfter(one.get()));
            if (one == chain->front() || one.get() == issuer || end > std::time(nullptr)) {
                first = std::min(first, end);
            }
        }
    }
    return first;
}

}  // namespace causeway::certs
