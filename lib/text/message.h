/* Formats an error message into a buffer that the values in it may not fit. */
#ifndef KASSAY_TEXT_MESSAGE_H
#define KASSAY_TEXT_MESSAGE_H

#include <stdarg.h>
#include <stddef.h>

/* Like snprintf(), but masks secrets, replaces control characters, and shortens a text that is too long so that it
 * keeps its reason. `size` must not be 0. Returns out. kt_fail() does this for every error. */
const char *kt_message(char *out, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));
const char *kt_vmessage(char *out, size_t size, const char *format, va_list ap) __attribute__((format(printf, 3, 0)));

#endif
