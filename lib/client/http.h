/* HTTP and HTTPS requests to a control API, through libcurl. */
#ifndef KASSAY_CLIENT_HTTP_H
#define KASSAY_CLIENT_HTTP_H

#include "lib/text/err.h"

/* url is "http://host:port/path". body may be NULL; it is sent as application/json. timeout is in ms, for all of it.
 * *answer, which the caller frees, is the body of the answer with a NUL behind it. KT_EUSAGE (url, token), KT_ENET,
 * KT_ETIMEOUT, KT_ELIMIT (16 MiB). */
int kc_http(const char *method, const char *url, const char *body, int timeout, int *status, char **answer,
	    struct kt_err *err);

/* Copies what a user gives as the address of a server, "http://host:port" with or without a slash behind it, to url,
 * of `size` bytes, without that slash, so that a path can follow. KT_EUSAGE names what is wrong with it. */
int kc_http_server(const char *given, char *url, size_t size, struct kt_err *err);

/* Checks that the control API at url is that of this cluster; behind a port mapping, the URL that a fakebroker reports
 * may lead elsewhere. KT_EUSAGE if the token is wrong, else KT_EABSENT. */
int kc_control_verify(const char *url, const char *cluster_id, struct kt_err *err);

#define KC_TOKEN_VARIABLE "KASSAY_CONTROL_TOKEN"

/* Sets the bearer token of all requests, before threads start. With NULL it comes from KC_TOKEN_VARIABLE. */
void kc_http_set_token(const char *token);

#endif
