"""intervals - rates, means and percentiles with 95% confidence intervals, for small samples.

The intervals of means and percentiles are distribution-free."""
import math
import random

Z = 1.959964  # the two-sided 95% quantile of the normal distribution


def rate(k, n):
    """Returns (rate, low, high), using the Wilson score interval."""
    if n == 0:
        return None
    center, spread = k / n + Z * Z / (2 * n), Z * math.sqrt(k / n * (1 - k / n) / n + Z * Z / (4 * n * n))
    return k / n, max(0.0, (center - spread) / (1 + Z * Z / n)), min(1.0, (center + spread) / (1 + Z * Z / n))


def mean(values, n_samples=2000):
    """Returns (mean, low, high), using the percentile bootstrap with a fixed seed."""
    if not values:
        return None
    rng = random.Random(1)
    means = sorted(sum(rng.choices(values, k=len(values))) / len(values) for _ in range(n_samples))
    return sum(values) / len(values), means[n_samples // 40], means[n_samples - 1 - n_samples // 40]


def percentile(values, p=0.95):
    """Returns (value, low, high), using order statistics.

    The number of values below the true percentile is binomial(n, p). `high` is None if even the
    largest value is below it with a probability over 2.5% (for p95, fewer than 72 values)."""
    if not values:
        return None
    values, n = sorted(values), len(values)
    at_most, low, high = 0.0, 0, None  # P(at most k values lie below)
    for k in range(n):
        at_most += math.comb(n, k) * p**k * (1 - p) ** (n - k)
        if at_most <= 0.025:
            low = k
        elif at_most >= 0.975 and high is None:
            high = values[k]
    return values[max(0, math.ceil(p * n) - 1)], values[low], high
