/* Checks payloads as a consumer that was built with one Avro schema reads them. Any thread may use a reader. */
#ifndef KASSAY_PAYLOAD_READER_H
#define KASSAY_PAYLOAD_READER_H

#include "lib/payload/schema.h"

struct kp_reader;

/* The schema is Avro. It and the writers' schemas must outlive the reader's last check. NULL without memory. */
struct kp_reader *kp_reader_new(const struct kp_schema *schema);
void kp_reader_free(struct kp_reader *reader);

/* kp_type_diagnose() for that consumer. The cause is KP_INCOMPATIBLE if the writer's own schema reads the payload. */
bool kp_reader_diagnose(struct kp_reader *reader, const struct kp_type *writer, const uint8_t *p, size_t n,
			struct kp_fault *fault);

#endif
