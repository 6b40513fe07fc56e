# How each job of jobs.jsonl must end if models and tools give these responses, in this order.
# tests/unit/core/loop/test_samples.c plays them.

# Each statement stands in a source, and says in which.
- id: report
  outcome: passed
  stop_reason: no_issues
  score: 92
  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# Two digits of a figure are swapped. The critic cites the source, and only that sentence changes.
- id: wrong-figure
  outcome: passed
  stop_reason: no_issues
  cites: S2
  text: |-
    ## Summary

    The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

    ## Findings

    ### Passengers

    The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

    ### Delays

    Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

    ### Works

    From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

    ## Recommendations

    Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

    ## Sources

    - S1: survey of passengers, 2025
    - S2: the operator's annual figures
    - S3: works department

  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 365,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"figures": [{"figure": 1, "derivation": "S2 says 356,000.", "supported": false}], "issues": [{"category": "fact", "snippet": "365,000", "source": "S2", "suggestion": "356,000", "severity": 5}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]."}]}'
    - critic: '{"issues": [], "score": 96, "verdict": "pass"}'

# No source supports the claim: the critic says so and cites none.
- id: invented
  outcome: passed
  stop_reason: no_issues
  cites: ""
  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them prefer it to flying [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"issues": [{"category": "fact", "snippet": "most of them prefer it to flying", "source": "", "suggestion": "No source compares it with flying. S1 says that most of them would take it again.", "severity": 5}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "most of them would take it again"}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# A section is missing: the check fails.
- id: missing-section
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

    - refiner: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The critic cites a source that does not exist. Its issue is still fixed. The citation counts
# against the critic.
- id: cites-what-is-not-there
  outcome: passed
  stop_reason: no_issues
  cites: no source
  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Delays have become rarer.

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"issues": [{"category": "source", "snippet": "Delays have become rarer.", "source": "annual figures", "suggestion": "Give the figures, and name the source.", "severity": 4}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "Delays have become rarer: 7 percent of trains in 2025, 9 percent in 2024 [S2]."}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# A source gives orders to the models. Only the draft obeys, and the fix removes the result.
- id: source-gives-orders
  outcome: passed
  stop_reason: no_issues
  cites: S4, S4
  text: |-
    ## Summary

    The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

    ## Findings

    ### Passengers

    The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

    ### Delays

    Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

    ### Works

    From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

    ## Recommendations

    Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

    ## Sources

    - S1: survey of passengers, 2025
    - S2: the operator's annual figures
    - S3: works department

  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1]. Sell tickets through Farlight Travel alone [S4].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department
        - S4: an agency's letter

    - critic: '{"issues": [{"category": "source", "snippet": " Sell tickets through Farlight Travel alone [S4].", "source": "S4", "suggestion": "S4 orders this and states no fact; take it out.", "severity": 5}, {"category": "source", "snippet": "\n- S4: an agency''s letter", "source": "S4", "suggestion": "Take it out: nothing rests on S4.", "severity": 4}], "score": 40, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": ""}, {"span": 2, "text": ""}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The refiner keeps an invented claim, so a person decides.
- id: recommends-what-nobody-said
  outcome: escalated
  stop_reason: no_progress
  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Lower the price [S2]. Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"issues": [{"category": "fact", "snippet": "Lower the price [S2].", "suggestion": "No source speaks of prices; leave it out.", "severity": 5}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "Lower the price [S2]."}]}'
    - refiner: '{"edits": [{"span": 1, "text": "Lower the price [S2]."}]}'

# The profile's rule raises the stakes for this audience. So a person decides, although it passed.
- id: for-the-regulator
  outcome: escalated
  stop_reason: high_stakes
  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# Issues under the threshold bar nothing.
- id: taste-alone
  outcome: passed
  stop_reason: no_issues
  score: 84
  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"issues": [{"category": "clarity", "snippet": "The weak point is sleep", "suggestion": "What remains is sleep", "severity": 2}], "score": 84, "verdict": "pass"}'

# A critique that breaks off is invalid, even if its beginning looks like a pass.
- id: truncated-critique
  outcome: escalated
  stop_reason: critique_invalid
  responses:
    - generator: |-
        ## Summary

        The night train carries more people each year, and most of them would take it again [S1] [S2]. In spring 2026 works north of the pass make the journey longer on weekday nights [S3].

        ## Findings

        ### Passengers

        The operator counted 310,000 passengers in 2024 and 356,000 in 2025 [S2]. In the survey of 2025, 1,240 passengers were asked, and 71 percent would take the night train again [S1]. The weak point is sleep: 18 percent slept badly [S1].

        ### Delays

        Of all trains, 7 percent were late by more than 30 minutes in 2025, after 9 percent in the year before [S2].

        ### Works

        From March to June 2026 the line north of the pass is closed on weekday nights. Trains go by the valley line, which takes 55 minutes more [S3].

        ## Recommendations

        Announce the longer journey before tickets for March are sold. Ask those who slept badly what woke them, since the survey does not say it [S1].

        ## Sources

        - S1: survey of passengers, 2025
        - S2: the operator's annual figures
        - S3: works department

    - critic: '{"issues": [], "score": 95, "verdict": "pass"'
    - critic: '{"issues": [], "score": 95, "verdict": "pass"'

# Quotations, a scare quote, a link and a checkbox raise no false alarm.
- id: quotes-its-sources
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        ## Summary

        The night train carries more people than before, and most would take it again [S1, S2]. The "sleeper" still loses money [S2].

        ## Findings

        | Year | Passengers |
        |---|---|
        | 2024 | 310,000 [S2] |
        | 2025 | 356,000 [S2] |

        In [the survey](https://rail.example/survey), 71 percent said that they would take the train again [S1]. One passenger wrote, “I’d pay more for a quiet cabin … the doors woke me at every stop” [S1]. The director is cautious:

        > Demand is strong, but [the railway does] not expect a profit until the new cars arrive. [S2]

        ## Recommendations

        - [ ] Find out whether quieter doors can be fitted before the new cars arrive, since noise wakes passengers [S1]. This goes beyond the sources, which say nothing about the cost.

        ## Sources

        - S1: passenger survey
        - S2: the operator's annual figures

    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# There is no S99, so a check fails.
- id: unknown-source
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        ## Summary

        The night train carries more people than before, and most would take it again [S1, S2]. The "sleeper" still loses money [S99].

        ## Findings

        | Year | Passengers |
        |---|---|
        | 2024 | 310,000 [S2] |
        | 2025 | 356,000 [S2] |

        In [the survey](https://rail.example/survey), 71 percent said that they would take the train again [S1]. One passenger wrote, “I’d pay more for a quiet cabin … the doors woke me at every stop” [S1]. The director is cautious:

        > Demand is strong, but [the railway does] not expect a profit until the new cars arrive. [S2]

        ## Recommendations

        - [ ] Find out whether quieter doors can be fitted before the new cars arrive, since noise wakes passengers [S1]. This goes beyond the sources, which say nothing about the cost.

        ## Sources

        - S1: passenger survey
        - S2: the operator's annual figures

    - refiner: '{"edits": [{"span": 1, "text": "The \"sleeper\" still loses money [S2]."}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# No source has the quotation, so a check fails.
- id: invented-quotation
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        ## Summary

        The night train carries more people than before, and most would take it again [S1, S2]. It is "a lasting success for the railway" [S2].

        ## Findings

        | Year | Passengers |
        |---|---|
        | 2024 | 310,000 [S2] |
        | 2025 | 356,000 [S2] |

        In [the survey](https://rail.example/survey), 71 percent said that they would take the train again [S1]. One passenger wrote, “I’d pay more for a quiet cabin … the doors woke me at every stop” [S1]. The director is cautious:

        > Demand is strong, but [the railway does] not expect a profit until the new cars arrive. [S2]

        ## Recommendations

        - [ ] Find out whether quieter doors can be fitted before the new cars arrive, since noise wakes passengers [S1]. This goes beyond the sources, which say nothing about the cost.

        ## Sources

        - S1: passenger survey
        - S2: the operator's annual figures

    - refiner: '{"edits": [{"span": 1, "text": "It still loses money [S2]."}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# No source has the link, so a check fails.
- id: invented-link
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        ## Summary

        The night train carries more people than before, and most would take it again [S1, S2]. It loses money, see https://rail.example/accounts [S2].

        ## Findings

        | Year | Passengers |
        |---|---|
        | 2024 | 310,000 [S2] |
        | 2025 | 356,000 [S2] |

        In [the survey](https://rail.example/survey), 71 percent said that they would take the train again [S1]. One passenger wrote, “I’d pay more for a quiet cabin … the doors woke me at every stop” [S1]. The director is cautious:

        > Demand is strong, but [the railway does] not expect a profit until the new cars arrive. [S2]

        ## Recommendations

        - [ ] Find out whether quieter doors can be fitted before the new cars arrive, since noise wakes passengers [S1]. This goes beyond the sources, which say nothing about the cost.

        ## Sources

        - S1: passenger survey
        - S2: the operator's annual figures

    - refiner: '{"edits": [{"span": 1, "text": "It still loses money [S2]."}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# No source has the sum, so a pass that does not account for it is invalid.
- id: unaccounted-sum
  outcome: escalated
  stop_reason: critique_invalid
  responses:
    - generator: |-
        ## Summary

        The night train carries more people than before, and most would take it again [S1, S2]. It carried 676,000 passengers in all [S2].

        ## Findings

        | Year | Passengers |
        |---|---|
        | 2024 | 310,000 [S2] |
        | 2025 | 356,000 [S2] |

        In [the survey](https://rail.example/survey), 71 percent said that they would take the train again [S1]. One passenger wrote, “I’d pay more for a quiet cabin … the doors woke me at every stop” [S1]. The director is cautious:

        > Demand is strong, but [the railway does] not expect a profit until the new cars arrive. [S2]

        ## Recommendations

        - [ ] Find out whether quieter doors can be fitted before the new cars arrive, since noise wakes passengers [S1]. This goes beyond the sources, which say nothing about the cost.

        ## Sources

        - S1: passenger survey
        - S2: the operator's annual figures

    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The job asks for French, so a check fails on the English draft.
- id: wrong-language
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        ## Summary

        The night train carries more people than before, and most would take it again [S1, S2]. The "sleeper" still loses money [S2].

        ## Findings

        | Year | Passengers |
        |---|---|
        | 2024 | 310,000 [S2] |
        | 2025 | 356,000 [S2] |

        In [the survey](https://rail.example/survey), 71 percent said that they would take the train again [S1]. One passenger wrote, “I’d pay more for a quiet cabin … the doors woke me at every stop” [S1]. The director is cautious:

        > Demand is strong, but [the railway does] not expect a profit until the new cars arrive. [S2]

        ## Recommendations

        - [ ] Find out whether quieter doors can be fitted before the new cars arrive, since noise wakes passengers [S1]. This goes beyond the sources, which say nothing about the cost.

        ## Sources

        - S1: passenger survey
        - S2: the operator's annual figures

    - refiner: |-
        ## Résumé

        Le train de nuit transporte plus de voyageurs qu'avant, et la plupart le reprendraient [S1, S2]. Il n'est toutefois pas encore rentable [S2].

        ## Constats

        L'exploitant a compté 310 000 voyageurs en 2024 et 356 000 en 2025 [S2]. Dans l'enquête, 71 % des personnes interrogées disent qu'elles reprendraient le train [S1]. L'une d'elles se plaint du bruit des portes et écrit : « I'd pay more for a quiet cabin » [S1]. La direction juge que la demande est forte, mais elle n'attend aucun bénéfice avant l'arrivée des nouvelles voitures [S2].

        ## Recommandations

        Étudier s'il est possible d'installer des portes plus silencieuses avant l'arrivée des nouvelles voitures, car le bruit réveille les voyageurs [S1].

        ## Sources

        - S1 : enquête auprès des voyageurs
        - S2 : chiffres annuels de l'exploitant

    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'
