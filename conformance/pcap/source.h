/* The packets of one capture file: libpcap reads a pcap file, and pcapng.c a pcapng file. */
#ifndef KASSAY_CONFORMANCE_PCAP_SOURCE_H
#define KASSAY_CONFORMANCE_PCAP_SOURCE_H

#include "conformance/pcap/pcapng.h"

struct pcap;

/* Zeroed at first. */
struct cf_source {
	const char *name; /* for messages; NULL if the caller names the file */
	size_t size;	  /* 0 if unknown */
	struct pcap *pcap;
	struct cf_pcapng pcapng;
	bool has_packet;
	struct cf_packet packet;
	int64_t time_us; /* of that packet, since 1970 */
	size_t offset;	 /* at which it ends */
	uint64_t packets;
};

/* Takes the stream. KT_ESYNTAX, or KT_ETYPE for an unknown link type. cf_source_close() must follow in any case. */
int cf_source_open(struct cf_source *source, FILE *stream, size_t size, struct kt_err *err);
int cf_source_open_path(struct cf_source *source, const char *path, struct kt_err *err);
/* Sets has_packet. KT_ETRUNC if the file ends inside a packet, and KT_ESYNTAX if it cannot be read on. */
int cf_source_next(struct cf_source *source, struct kt_err *err);
void cf_source_close(struct cf_source *source);

#endif
