/* The TLS transport. */
#include "lib/security/tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>

struct ks_tls {
	SSL *ssl;
	const char *failure;
	bool certificate_requested;
};

/* ---- a filter for OpenSSL's socket BIO that writes without SIGPIPE ---- */

static BIO_METHOD *socket_method;

static int socket_write(BIO *bio, const char *p, int n)
{
	int sent = (int)send((int)BIO_get_fd(bio, NULL), p, (size_t)n, MSG_NOSIGNAL);

	BIO_clear_retry_flags(bio);
	if (sent < 0 && (errno == EAGAIN || errno == EINTR))
		BIO_set_retry_write(bio);
	return sent;
}

static int socket_read(BIO *bio, char *p, int n)
{
	int got = BIO_read(BIO_next(bio), p, n);

	BIO_clear_retry_flags(bio);
	BIO_copy_next_retry(bio);
	return got;
}

static long socket_ctrl(BIO *bio, int command, long number, void *pointer)
{
	return BIO_next(bio) ? BIO_ctrl(BIO_next(bio), command, number, pointer) : 0;
}

static void make_socket_method(void)
{
	socket_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_FILTER, "no SIGPIPE");
	if (!socket_method)
		return;
	BIO_meth_set_write(socket_method, socket_write);
	BIO_meth_set_read(socket_method, socket_read);
	BIO_meth_set_ctrl(socket_method, socket_ctrl);
}

/* ---- operations ---- */

static const char *last_reason(void)
{
	const char *reason = ERR_reason_error_string(ERR_peek_error());

	return reason ? reason : "protocol error";
}

static int fail_handshake(SSL *ssl, int error, struct kt_err *err)
{
	long verdict = SSL_get_verify_mode(ssl) == SSL_VERIFY_NONE ? X509_V_OK : SSL_get_verify_result(ssl);

	if (verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH)
		return kt_fail(err, KT_EPEER,
			       "the peer's certificate is not valid for this host name (an empty "
			       "ssl.endpoint.identification.algorithm turns the check off)");
	if (verdict == X509_V_ERR_CA_MD_TOO_WEAK || verdict == X509_V_ERR_CA_KEY_TOO_SMALL ||
	    verdict == X509_V_ERR_EE_KEY_TOO_SMALL)
		return kt_fail(err, KT_EPEER,
			       "the peer's certificate is not trusted: %s (unlike Java, OpenSSL rejects SHA-1 "
			       "signatures and RSA keys below 2048 bits; reissue the certificate)",
			       X509_verify_cert_error_string(verdict));
	if (verdict != X509_V_OK)
		return kt_fail(err, KT_EPEER, "the peer's certificate is not trusted: %s (see ssl.truststore.location)",
			       X509_verify_cert_error_string(verdict));
	if (SSL_get_state(ssl) == TLS_ST_CW_CLNT_HELLO && error != SSL_ERROR_SSL)
		return kt_fail(err, KT_ECLOSED,
			       "the peer closed the connection; the listener probably does not use TLS (see "
			       "security.protocol)");
	if (error != SSL_ERROR_SSL)
		return kt_fail(err, KT_ECLOSED, "the peer closed the connection");
	return kt_fail(err, KT_EPEER, "%s", last_reason());
}

static int tls_handshake(struct ks_transport *transport, struct kt_err *err)
{
	SSL *ssl = transport->tls->ssl;
	int error;

	ERR_clear_error();
	error = SSL_get_error(ssl, SSL_do_handshake(ssl));
	if (error == SSL_ERROR_WANT_READ)
		return POLLIN;
	if (error == SSL_ERROR_WANT_WRITE)
		return POLLOUT;
	return error == SSL_ERROR_NONE ? 0 : fail_handshake(ssl, error, err);
}

/* Translates a failed read or write into the result and errno of a socket call. */
static ssize_t io_failure(struct ks_tls *tls, bool reading)
{
	int system_error = errno;

	switch (SSL_get_error(tls->ssl, 0)) {
	case SSL_ERROR_WANT_READ:
	case SSL_ERROR_WANT_WRITE:
		errno = EAGAIN;
		return -1;
	case SSL_ERROR_ZERO_RETURN:
		errno = EPIPE;
		return reading ? 0 : -1;
	case SSL_ERROR_SYSCALL:
		errno = system_error == EPIPE || system_error == ETIMEDOUT ? system_error : ECONNRESET;
		return -1;
	default:
		tls->failure = last_reason();
		errno = EPROTO;
		return -1;
	}
}

/* Reads from one TLS record into the first buffer. */
static ssize_t tls_readv(struct ks_transport *transport, const struct iovec *iov, size_t niov)
{
	size_t n;

	(void)niov;
	ERR_clear_error();
	if (!SSL_read_ex(transport->tls->ssl, iov->iov_base, iov->iov_len, &n))
		return io_failure(transport->tls, true);
	return (ssize_t)n;
}

/* Writes one TLS record, gathered from as many buffers as fit. */
static ssize_t tls_writev(struct ks_transport *transport, const struct iovec *iov, size_t niov)
{
	char record[SSL3_RT_MAX_PLAIN_LENGTH];
	size_t n = 0;

	for (size_t i = 0; i < niov && n < sizeof record; i++) {
		size_t part = iov[i].iov_len < sizeof record - n ? iov[i].iov_len : sizeof record - n;

		if (part)
			memcpy(record + n, iov[i].iov_base, part);
		n += part;
	}
	if (n == 0)
		return 0;
	ERR_clear_error();
	return SSL_write_ex(transport->tls->ssl, record, n, &n) ? (ssize_t)n : io_failure(transport->tls, false);
}

static bool tls_pending(const struct ks_transport *transport)
{
	return SSL_pending(transport->tls->ssl) > 0;
}

static void tls_finish(struct ks_transport *transport)
{
	if (!transport->tls->failure && SSL_is_init_finished(transport->tls->ssl))
		SSL_shutdown(transport->tls->ssl);
}

static void tls_fini(struct ks_transport *transport)
{
	SSL_free(transport->tls->ssl);
	free(transport->tls);
	ks_transport_init(transport, transport->fd);
}

/* ---- setting up ---- */

static SSL *attach(struct ks_transport *transport, SSL_CTX *context)
{
	static const struct ks_transport_ops ops = {tls_handshake, tls_readv,  tls_writev,
						    tls_pending,   tls_finish, tls_fini};
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct ks_tls *tls = calloc(1, sizeof *tls);
	SSL *ssl = SSL_new(context);
	BIO *socket = BIO_new_socket(transport->fd, BIO_NOCLOSE), *bio;

	pthread_once(&once, make_socket_method);
	bio = tls && ssl && socket && socket_method ? BIO_new(socket_method) : NULL;
	if (!bio) {
		BIO_free(socket);
		SSL_free(ssl);
		free(tls);
		return NULL;
	}
	BIO_push(bio, socket);
	SSL_set_bio(ssl, bio, bio);
	tls->ssl = ssl;
	transport->tls = tls;
	transport->ops = &ops;
	return ssl;
}

static int on_certificate_request(SSL *ssl, void *arg)
{
	struct ks_tls *tls = arg;

	(void)ssl;
	tls->certificate_requested = true;
	return 1;
}

int ks_tls_connect(struct ks_transport *transport, SSL_CTX *context, const char *host, bool verify_host)
{
	struct in6_addr address;
	bool numeric = inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
	SSL *ssl = attach(transport, context);

	if (!ssl || (verify_host && !SSL_set1_host(ssl, host)) || (!numeric && !SSL_set_tlsext_host_name(ssl, host)))
		return KT_ENOMEM;
	SSL_set_cert_cb(ssl, on_certificate_request, transport->tls);
	SSL_set_connect_state(ssl);
	return 0;
}

int ks_tls_accept(struct ks_transport *transport, SSL_CTX *context)
{
	SSL *ssl = attach(transport, context);

	if (!ssl)
		return KT_ENOMEM;
	SSL_set_accept_state(ssl);
	return 0;
}

const char *ks_tls_failure(const struct ks_transport *transport)
{
	return transport->tls ? transport->tls->failure : NULL;
}

bool ks_tls_certificate_requested(const struct ks_transport *transport)
{
	return transport->tls && transport->tls->certificate_requested;
}

bool ks_tls_peer_subject(const struct ks_transport *transport, char *subject, size_t size)
{
	const unsigned long format = XN_FLAG_RFC2253 & ~(unsigned long)ASN1_STRFLGS_ESC_MSB;
	X509 *certificate = transport->tls ? SSL_get0_peer_certificate(transport->tls->ssl) : NULL;
	BIO *bio = certificate ? BIO_new(BIO_s_mem()) : NULL;
	bool found = bio && X509_NAME_print_ex(bio, X509_get_subject_name(certificate), 0, format) >= 0 &&
		     BIO_gets(bio, subject, (int)size) > 0;

	BIO_free(bio);
	return found;
}
