/* tests/unit/patience.h - the timeout for anything that a test expects to happen. */
#ifndef TESTS_PATIENCE_H
#define TESTS_PATIENCE_H

/* Only a failing test waits this long, so it can outlast any stall of a busy machine. */
enum { PATIENCE_MS = 180000 };

#endif
