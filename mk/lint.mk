# The formatter and the linters. They check the files that fixtures/scripts/lint/exempt.txt does not list.

linted = $(shell find lib $(PROGRAMS) fixtures docs -name '$(1)' | \
	grep -vxFf fixtures/scripts/lint/exempt.txt | sort)
# The files for clang-tidy.
FILES ?= $(filter $(CHANGED),$(call linted,*.c))

.PHONY: lint format tidy lint-python
assessors = $(patsubst %,$(OBJ)/conformance/report/%.o,blame impact absent_clients validation causes grades)

lint: $(patsubst %.c,$(OBJ)/%.o,$(wildcard conformance/run/runner/*.c) conformance/base/difference.c) $(assessors)
	@fixtures/scripts/lint.sh '$(subst %,*,$(filter %.sh .ci/run \%,$(CHANGED)))'
	@fixtures/scripts/lint/runner.sh $(filter-out $(assessors),$^)
	@! nm --print-file-name --undefined-only $(assessors) | grep -E ' (json_.*|cf_(text|flag|integer|at|collect))$$' || \
		{ echo 'lint: these files must read struct cf_result, and no JSON'; exit 1; }
	@clang-format --dry-run --Werror $(call linted,*.[ch])

format:
	@clang-format -i $(call linted,*.[ch])

tidy: $(GEN)
	@printf '%s\n' $(FILES) | xargs -r -P $(JOBS) -I{} \
		clang-tidy --quiet {} -- $(KCFLAGS) -Ifakebroker/hooks -fno-caret-diagnostics

$(BUILD)/lint-env/bin/mypy:
	python3 -m venv $(BUILD)/lint-env
	$(BUILD)/lint-env/bin/pip install --quiet ruff==0.6.9 mypy==1.11.2 pytest==8.3.3

lint-python: $(BUILD)/lint-env/bin/mypy
	@echo $(call linted,*.py) | xargs -r $(<D)/ruff check --no-cache --line-length 120
	@printf '%s\n' $(call linted,*.py) | grep -vE '/tests/|/test_' | xargs -r $< --cache-dir $(BUILD)/mypy \
		--disallow-untyped-defs --ignore-missing-imports --follow-imports silent
