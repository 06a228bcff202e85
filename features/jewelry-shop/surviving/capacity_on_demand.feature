Feature: Capacity on demand

  On the Saturday before Christmas, far more customers come than usual.
  The autoscaler then starts more pods of the application, so that everybody is
  served as quickly as ever. It stops these pods again after the rush.
  Too many pods cost money, and too few cost sales.

  Rule: The number of pods follows the load, and stays between a minimum and a maximum

    @JS-851 @smoke @critical @needs.metrics @id.172
    Scenario: The autoscaler has the right settings, and knows how busy the application is
      Then the autoscaler has the settings that the profile lists, which in the example are:
        | minimum pods | maximum pods | target CPU in % of reserved | target memory in MiB |
        | 3            | 5            | 300                         | 280                  |
      And the CPU and memory metrics of every pod are at most 60 seconds old

    @self-healing @JS-851 @disruptive @needs.metrics @needs.scale @id.173
    Scenario Outline: The autoscaler corrects an application that has <a wrong number of pods>
      When the application is set to <a wrong number of pods>
      Then the number of pods is back between its minimum and maximum within 60 seconds

      Examples: Below the minimum and above the maximum
        | a wrong number of pods |
        | one pod too few        |
        | one pod too many       |

    @JS-852 @JS-853 @JS-854 @critical @disruptive @needs.metrics @needs.ingress @needs.load_generator @id.174
    Scenario: In a rush, extra pods serve the customers, and stop afterwards
      Given the application runs with its minimum number of pods
      And customers are looking at goods as usual
      When a rush of customers comes for 4 minutes
      Then enough pods serve the customers within 2 minutes
      And the extra pods are stopped within 5 minutes after the rush
      And at most 0.1 % of requests fail
      And 95 % of the served customers waited at most 2 seconds
