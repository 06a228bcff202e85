# Without this opt-in, holdfast refuses the fault that reveals the defect.
allow:
  data_loss:
    monolith database: the example is deployed again after this sabotage
