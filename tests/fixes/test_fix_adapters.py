"""The released functions that pass a fix as a dictionary agree with those that pass a `Tried`."""

from scheduler.engine.analysis.diagnosis.suggestions import convert_fix, search_finding, search_problem
from scheduler.management.diagnosis_text import ProblemReport as ReleasedReport

from scheduler.diagnosis.findings import audit_problems
from scheduler.diagnosis.problems import ProblemFinder
from scheduler.diagnosis.suggestions import find_best_fix
from scheduler.fixes.report import build_remedy
from scheduler.reports.diagnosis_text import ProblemReport
from tests.fixes.dumps import build_cluster
from tests.fixes.fix_cases import node, workload


def test_a_fix_given_as_a_dictionary_is_reported_like_the_simulated_fix():
    finder = ProblemFinder(build_cluster([node(), workload(cpu="5")]), steps=99)
    (problem,) = problems = finder.find()
    (finding,) = audit_problems(problems).findings
    tried, fix = find_best_fix(finder, finding), search_finding(finder, finding)
    assert fix == search_problem(finder, problem, problem.pods)
    assert convert_fix(fix) == build_remedy(tried)

    report = ProblemReport(problems, [], {problem: tried}, context="prod")
    released = ReleasedReport(problems, [], {problem: fix}, context="prod")
    assert released.as_json() == report.as_json()
    assert released.format_table() == report.format_table()
    assert "kubectl --context=prod" in released.format_table()
