from holdfast.scenario.judging.outages import publish


def before_scenario(context, scenario):
    scenario.continue_after_failed_step = True


def after_scenario(context, scenario):
    publish(context.incident.traffic, fault_injected=True)
