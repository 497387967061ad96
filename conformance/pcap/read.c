/* From a file to connections: libpcap reads the packets of a pcap file, pcapng.c those of a pcapng file. */
#include <pcap/pcap.h>
#include <stdio.h>
#include <stdlib.h>

#include "conformance/pcap/dialog.h"
#include "conformance/pcap/pcapng.h"

enum { PROGRESS_STEP = 16 << 20, SECOND_US = 1000000 };

struct reader {
	struct cf_dialogs dialogs;
	struct kw_tcp *tcp;
	struct cf_pcap_totals *totals;
	size_t size;             /* of the file */
	struct cf_dialog *deferred, **deferred_end;   /* ended, but cf_dialog_was_cut_short() may still change */
	size_t shown;            /* bytes of the last progress */
};

bool cf_is_pcap(const struct kw_slice *file)
{
	static const uint32_t magics[] = {
		0xa1b2c3d4, 0xd4c3b2a1,   /* microseconds, of either order of bytes */
		0xa1b23c4d, 0x4d3cb2a1,   /* nanoseconds */
		0xa1b2cd34, 0x34cdb2a1,   /* each packet with the index of its interface, of old Linux */
		CF_PCAPNG_MAGIC,
	};

	for (size_t i = 0; file->n >= 4 && i < sizeof magics / sizeof *magics; i++)
		if (kw_rd32(file->p) == magics[i])
			return true;
	return false;
}

/* ---- connections ---- */

static void end_dialog(struct reader *reader, struct cf_dialog *dialog)
{
	const struct kw_tcp_conn *conn = dialog->conn;

	cf_dialog_ended(dialog);
	reader->totals->connections++;
	reader->totals->tls += dialog->talk == CF_TALK_TLS;
	if (dialog->talk == CF_TALK_KAFKA) {
		reader->totals->kafka++;
		reader->totals->missing += conn->missing[0] + conn->missing[1];
	}
	cf_dialog_free(dialog);
}

static void end_deferred(struct reader *reader)
{
	while (reader->deferred) {
		struct cf_dialog *dialog = reader->deferred;

		reader->deferred = dialog->next_deferred;
		end_dialog(reader, dialog);
	}
}

static struct cf_dialog *dialog_of(struct reader *reader, struct kw_tcp_conn *conn)
{
	if (conn->first.packet > reader->dialogs.newest_begin) {
		reader->dialogs.newest_begin = conn->first.packet;
		end_deferred(reader);
	}
	if (!conn->user)
		conn->user = cf_dialog_new(&reader->dialogs, conn);
	if (!conn->user)
		reader->dialogs.failed = true;
	return conn->user;
}

static void on_data(void *arg, struct kw_tcp_conn *conn, int side, const uint8_t *p, size_t n,
		    const struct kw_tcp_at *at)
{
	struct cf_dialog *dialog = dialog_of(arg, conn);

	if (dialog)
		cf_dialog_data(dialog, side, p, n, at);
}

static void on_gap(void *arg, struct kw_tcp_conn *conn, int side, uint64_t n, const struct kw_tcp_at *at)
{
	struct cf_dialog *dialog = dialog_of(arg, conn);

	if (dialog)
		cf_dialog_gap(dialog, side, n, at);
}

static void on_finished(void *arg, struct kw_tcp_conn *conn, int side)
{
	struct cf_dialog *dialog = dialog_of(arg, conn);

	if (dialog)
		cf_dialog_finished(dialog, side);
}

static void on_ended(void *arg, struct kw_tcp_conn *conn)
{
	struct reader *reader = arg;
	struct cf_dialog *dialog = dialog_of(reader, conn);

	if (!dialog)
		return;
	conn->user = NULL;
	if (!cf_dialog_was_cut_short(dialog)) {
		end_dialog(reader, dialog);
		return;
	}
	*(reader->deferred ? reader->deferred_end : &reader->deferred) = dialog;
	reader->deferred_end = &dialog->next_deferred;
}

static void forget(struct reader *reader)
{
	struct kw_tcp_conn *conn;

	for (size_t i = 0; reader->tcp && (conn = kw_tcp_at(reader->tcp, i)); i++)
		cf_dialog_free(conn->user);
	kw_tcp_free(reader->tcp);
	free(reader->dialogs.brokers);
}

/* ---- packets ---- */

/* Since 1970. A file may say any time; differences of two must not overflow. */
static int64_t time_us(const struct cf_packet *packet)
{
	const int64_t most = INT64_MAX / 4;
	int64_t seconds = packet->seconds;

	if (seconds > most / SECOND_US || seconds < -most / SECOND_US)
		return seconds < 0 ? -most : most;
	return seconds * SECOND_US + packet->microseconds;
}

static int add_packet(struct reader *reader, const struct cf_packet *packet, size_t offset, struct kt_err *err)
{
	struct cf_pcap_totals *totals = reader->totals;
	const struct cf_pcap_ops *ops = reader->dialogs.ops;
	struct kw_tcp_at at = {++totals->packets, time_us(packet)};
	struct kw_segment segment;
	struct kt_err why;
	int got;

	kt_err_init(&why);
	if (at.packet == 1)
		reader->dialogs.begin_us = at.time_us;
	got = kw_link_name(packet->link) ? kw_packet_read(packet->link, packet->captured.p, packet->captured.n,
							  packet->length, &segment, &why)
					 : kt_fail(&why, KT_ETYPE, "the capture's link type "
						 "%d is not supported", packet->link);
	if (got < 0 && totals->unread++ == 0)
		snprintf(totals->unread_text, sizeof totals->unread_text, "packet %llu, which ends at byte %zu: %.150s",
			 (unsigned long long)at.packet, offset, why.text);
	if (ops->progress && offset - reader->shown > PROGRESS_STEP) {
		reader->shown = offset;
		ops->progress(ops->arg, offset, reader->size);
	}
	totals->segments += got > 0;
	if ((got > 0 && kw_tcp_add(reader->tcp, &segment, &at)) || reader->dialogs.failed)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	return 0;
}

/* libpcap found the end of the file. The numbers that it says then count what it did not have yet. */
static bool is_cut(const char *why)
{
	return strncmp(why, "truncated dump file", 19) == 0;
}

/* A file that ends inside a packet is no error. */
static int judge_failure(struct reader *reader, bool cut, const char *why, size_t offset, struct kt_err *err)
{
	struct cf_pcap_totals *totals = reader->totals;
	unsigned long long next = totals->packets + 1;

	if (!cut)
		return kt_fail(err, KT_ESYNTAX, "packet %llu, at byte %zu: %s", next, offset, why);
	totals->truncated = true;
	snprintf(totals->truncated_text, sizeof totals->truncated_text,
		 "packet %llu, at byte %zu, is cut off by the end of the file", next, offset);
	return 0;
}

static int read_packets(struct reader *reader, pcap_t *pcap, struct kt_err *err)
{
	int link = pcap_datalink(pcap), got, code = 0;
	struct pcap_pkthdr *head;
	const u_char *p;
	size_t offset = (size_t)ftell(pcap_file(pcap));

	if (!kw_link_name(link)) {
		const char *name = pcap_datalink_val_to_name(link);

		return kt_fail(err, KT_ETYPE, "the capture's link type %d (%s) is not supported", link,
			       name ? name : "unknown");
	}
	while (!code && (got = pcap_next_ex(pcap, &head, &p)) == 1) {
		struct cf_packet packet = {link, head->ts.tv_sec, head->ts.tv_usec, {p, head->caplen}, head->len};

		offset = (size_t)ftell(pcap_file(pcap));
		code = add_packet(reader, &packet, offset, err);
	}
	return !code && got == -1 ? judge_failure(reader, is_cut(pcap_geterr(pcap)), pcap_geterr(pcap), offset, err)
				  : code;
}

static int fail_header(const struct reader *reader, bool cut, const char *why, struct kt_err *err)
{
	if (cut)
		return kt_fail(err, KT_ESYNTAX, "the capture's header is truncated: the file has only %zu bytes",
			       reader->size);
	return kt_fail(err, KT_ESYNTAX, "the header of the capture cannot be read: %s", why);
}

static void read_pcap(struct reader *reader, FILE *file, struct kt_err *err)
{
	char why[PCAP_ERRBUF_SIZE] = "";
	pcap_t *pcap = pcap_fopen_offline_with_tstamp_precision(file, PCAP_TSTAMP_PRECISION_MICRO, why);

	if (!pcap) {
		fail_header(reader, is_cut(why), why, err);
		fclose(file);
		return;
	}
	read_packets(reader, pcap, err);
	pcap_close(pcap);
}

static void read_pcapng(struct reader *reader, FILE *file, struct kt_err *err)
{
	struct cf_pcapng pcapng = {.file = file};
	struct cf_packet packet;
	struct kt_err why = {0};
	size_t offset = 0;
	int got;

	while ((got = cf_pcapng_next(&pcapng, &packet, &why)) > 0) {
		offset = (size_t)ftell(file);
		if (add_packet(reader, &packet, offset, err))
			break;
	}
	if (got < 0 && offset == 0 && pcapng.ninterfaces == 0)
		fail_header(reader, got == KT_ETRUNC, why.text, err);
	else if (got < 0)
		judge_failure(reader, got == KT_ETRUNC, why.text, offset, err);
	cf_pcapng_fini(&pcapng);
	fclose(file);
}

int cf_pcap_read(struct cf_pcap_file file, const struct cf_pcap_ops *ops, struct cf_pcap_totals *totals,
		 struct kt_err *err)
{
	struct reader reader = {.dialogs.ops = ops, .totals = totals, .size = file.size};
	struct kw_tcp_ops tcp_ops = {on_data, on_gap, on_finished, on_ended, &reader};
	struct kt_err local = {0};

	*totals = (struct cf_pcap_totals){0};
	reader.tcp = file.stream ? kw_tcp_new(&tcp_ops) : NULL;
	if (!reader.tcp) {
		if (file.stream)
			fclose(file.stream);
		return kt_fail(err, KT_ENOMEM, "out of memory");
	}
	if (ungetc(getc(file.stream), file.stream) == CF_PCAPNG_MAGIC >> 24)
		read_pcapng(&reader, file.stream, &local);
	else
		read_pcap(&reader, file.stream, &local);
	/* What was in front of a fault is told too. */
	if (local.code != KT_ENOMEM)
		kw_tcp_finish(reader.tcp);
	end_deferred(&reader);
	if (reader.dialogs.failed)
		kt_fail(&local, KT_ENOMEM, "out of memory");
	forget(&reader);
	return local.code ? kt_fail(err, local.code, "%s", local.text) : 0;
}
