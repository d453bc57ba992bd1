#include "clusterd/programs/witness/certificates.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/console/http/x509.hpp"
#include "clusterd/programs/witness/directory.hpp"

#include <arpa/inet.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace clusterd::witness {
namespace {

using namespace console::x509;

KeyAndCertificate authority_in(std::string const& path) {
    if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) {
        Extensions const extensions{{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                    {NID_key_usage, "critical,keyCertSign"},
                                    {NID_subject_key_identifier, "hash"}};
        KeyAndCertificate made = new_certificate("clusterd witness CA " + random_hex(8), extensions, nullptr);
        write_pem(path, made.certificate.get(), made.key.get());
        return made;
    }
    std::string const text = must(os::read_file(path, 64U << 10U));
    Owned<BIO> const buffer(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
    expect_success(buffer != nullptr);
    KeyAndCertificate found;
    found.certificate.reset(PEM_read_bio_X509(buffer.get(), nullptr, nullptr, nullptr));
    found.key.reset(PEM_read_bio_PrivateKey(buffer.get(), nullptr, nullptr, nullptr));
    if (!found.key || !found.certificate) throw Failure{Failure::failed, path + " is damaged. Restore the file from a backup"};
    return found;
}

}  // namespace

bool is_ip_address(std::string const& text) {
    in6_addr ignored = {};
    return inet_pton(AF_INET, text.c_str(), &ignored) == 1 || inet_pton(AF_INET6, text.c_str(), &ignored) == 1;
}

// The certificates are valid at all times, so that neither an expiry nor a wrong clock can take a pair's third vote away.
void issue_certificates(std::string const& directory, std::vector<std::string> const& addresses) {
    KeyAndCertificate const authority = authority_in(directory + "/authority.pem");
    write_pem(directory + "/ca.crt", authority.certificate.get(), nullptr);
    KeyAndCertificate const server = new_certificate("clusterd witness", server_extensions(addresses), &authority);
    write_pem(directory + "/server.pem", server.certificate.get(), server.key.get());
}

}  // namespace clusterd::witness
