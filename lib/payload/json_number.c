/* JSON numbers are compared as the decimals that they are, so 19.99 is a multiple of 0.01 and 2^63 exceeds 2^63-1. */
#include "lib/payload/json.h"

enum { EXPONENT_MAX = 1000000000, POWERS_OF_TWO = 64, COUNT_DIGITS = 18 };

static int64_t read_exponent(const uint8_t *p, const uint8_t *end)
{
	bool negative = *p == '-';
	int64_t value = 0;

	for (p += negative || *p == '+'; p < end && value < EXPONENT_MAX; p++)
		value = value * 10 + (*p - '0');
	return negative ? -value : value;
}

struct kp_number kp_number_of(const struct kp_token *token)
{
	struct kp_number number = {.negative = *token->p == '-'};
	const uint8_t *p = token->p + number.negative, *end = token->p + token->n;
	bool in_fraction = false;
	int64_t seen = 0;

	for (; p < end && *p <= '9'; p++) {
		if (*p == '.') {
			in_fraction = true;
		} else if (seen == 0 && *p == '0') {
			number.exponent -= in_fraction;
		} else {
			number.first = seen++ ? number.first : p;
			number.exponent += !in_fraction;
			number.digits = *p == '0' ? number.digits : seen;
		}
	}
	if (number.digits == 0)
		return (struct kp_number){0};
	if (p < end)
		number.exponent += read_exponent(p + 1, end);
	return number;
}

static unsigned next_digit(const uint8_t **p)
{
	*p += **p == '.';
	return (unsigned)(*(*p)++ - '0');
}

static int compare_magnitudes(const struct kp_number *a, const struct kp_number *b)
{
	const uint8_t *x = a->first, *y = b->first;

	if (a->digits && b->digits && a->exponent != b->exponent)
		return a->exponent < b->exponent ? -1 : 1;
	for (int64_t i = 0; i < a->digits && i < b->digits; i++) {
		int difference = (int)next_digit(&x) - (int)next_digit(&y);

		if (difference)
			return difference;
	}
	return (a->digits > b->digits) - (a->digits < b->digits);
}

int kp_number_compare(const struct kp_number *a, const struct kp_number *b)
{
	if (a->negative != b->negative)
		return a->negative ? -1 : 1;
	return a->negative ? compare_magnitudes(b, a) : compare_magnitudes(a, b);
}

/* The significant digits as an integer, modulo a number of at most 18 digits. */
static uint64_t significand(const struct kp_number *number, uint64_t modulus)
{
	const uint8_t *p = number->first;
	uint64_t value = 0;

	for (int64_t i = 0; i < number->digits; i++)
		value = (value * 10 + next_digit(&p)) % modulus;
	return value;
}

bool kp_number_is_multiple(const struct kp_number *number, const struct kp_number *divisor)
{
	int64_t zeros = (number->exponent - number->digits) - (divisor->exponent - divisor->digits);
	uint64_t modulus = significand(divisor, UINT64_MAX), rest = significand(number, modulus);

	if (number->digits == 0 || zeros < 0)
		return number->digits == 0;
	/* Further zeros add no factor that the divisor could need. */
	for (int64_t i = 0; i < zeros && i < POWERS_OF_TWO; i++)
		rest = rest * 10 % modulus;
	return rest == 0;
}

uint64_t kp_number_step(const struct kp_number *divisor, size_t decimals)
{
	int64_t zeros = divisor->exponent - divisor->digits + (int64_t)decimals;
	uint64_t step = significand(divisor, UINT64_MAX);

	for (; zeros > 0; zeros--)
		if (__builtin_mul_overflow(step, 10U, &step))
			return 0;
	for (; zeros < 0 && (step % 2 == 0 || step % 5 == 0); zeros++)
		step /= step % 10 == 0 ? 10 : step % 2 == 0 ? 2 : 5;
	return step;
}

bool kp_json_count(const struct kp_token *token, uint64_t *count)
{
	if (!kp_json_is(token, KP_JSON_NUMBER))
		return false;
	struct kp_number number = kp_number_of(token);

	if (number.negative || !kp_number_is_integer(&number))
		return false;
	*count = number.exponent > COUNT_DIGITS ? UINT64_MAX : significand(&number, UINT64_MAX);
	for (int64_t i = number.digits; i < number.exponent && *count != UINT64_MAX; i++)
		*count *= 10;
	return true;
}
