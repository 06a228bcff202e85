"""What the manuals of behave and Allure describe, tried on a team's own behave project."""
