{"groups":[{"name":"sums","rules":[{"record":"kiln:heat","expr":"heat * 2"}]},{"name":"kilns","rules":[{"alert":"KilnHot","expr":"kiln:heat > 5","for":"2m","annotations":{"at":"{{ $value }}"}}]}]}
