/* Writes a job of child.h as the line that java.h describes. */
#ifndef KASSAY_CONFORMANCE_CLIENT_JAVA_JOB_H
#define KASSAY_CONFORMANCE_CLIENT_JAVA_JOB_H

#include <jansson.h>

#include "lib/client/login.h"

/* Returns the words after the job's number, with the login and a line end; the caller frees them. NULL with err if the
 * login cannot be passed on. */
char *cf_java_job_line(json_t *job, const struct kc_login *login, struct kt_err *err);

#endif
