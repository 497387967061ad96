/* Splits JSON by its characters and not by its grammar, so that it also reads invalid and truncated text. */
#ifndef KASSAY_PAYLOAD_MASK_LEXER_H
#define KASSAY_PAYLOAD_MASK_LEXER_H

#include <stddef.h>
#include <stdint.h>

enum kp_lexeme_kind {
	KP_LEX_END,
	KP_LEX_OBJECT, /* its opening brace */
	KP_LEX_ARRAY,
	KP_LEX_CLOSE,
	KP_LEX_NAME, /* a string before a colon */
	KP_LEX_STRING,
	KP_LEX_CUT_STRING, /* without a closing quote */
	KP_LEX_NUMBER,	   /* valid or not */
	KP_LEX_LITERAL,	   /* also NaN and Infinity, which some parsers accept */
	KP_LEX_OTHER,
};

struct kp_lexeme {
	enum kp_lexeme_kind kind;
	const uint8_t *p; /* a string's bytes are those between the quotes */
	size_t n;
};

/* Reads the lexeme at *next, and moves that past it. */
struct kp_lexeme kp_lex(const uint8_t **next, const uint8_t *end);

#endif
